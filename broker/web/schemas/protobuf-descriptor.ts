/**
 * A schema as a FileDescriptorProto in base64. Confluent's clients for Python, Go and JavaScript register that instead of
 * .proto text, and Apicurio returns it as it was registered.
 */
import protobuf, { type Root } from 'protobufjs'
import { messageJson } from './protobuf-message.ts'

/** The part of descriptor.proto that decoding needs. */
const FILE = protobuf
  .parse(
    `syntax = "proto3";
    message File { string package = 2; repeated string imports = 3; repeated Message messages = 4; repeated Enum enums = 5; }
    message Message {
      string name = 1; repeated Field fields = 2; repeated Message messages = 3; repeated Enum enums = 4; Options options = 7;
    }
    message Options { bool isMapEntry = 7; }
    message Field { string name = 1; int32 number = 3; int32 label = 4; Scalar type = 5; string typeName = 6; int32 oneof = 9; }
    message Enum { string name = 1; repeated Value values = 2; }
    message Value { string name = 1; int32 number = 2; }
    enum Scalar {
      unknown = 0; double = 1; float = 2; int64 = 3; uint64 = 4; int32 = 5; fixed64 = 6; fixed32 = 7; bool = 8; string = 9;
      bytes = 12; uint32 = 13; sfixed32 = 15; sfixed64 = 16; sint32 = 17; sint64 = 18;
    }`,
  )
  .root.lookupType('File')
const LABEL_REPEATED = 3

interface Named {
  readonly name: string
  readonly number?: number
}

interface Scope {
  readonly messages?: readonly MessageDescriptor[]
  readonly enums?: readonly (Named & { readonly values?: readonly Named[] })[]
}

interface MessageDescriptor extends Named, Scope {
  readonly fields?: readonly FieldDescriptor[]
  readonly options?: { readonly isMapEntry?: boolean }
}

interface FieldDescriptor extends Named {
  readonly label?: number
  readonly type: string
  readonly typeName?: string
  readonly oneof?: number
}

export interface ProtoFile {
  readonly package?: string | undefined
  readonly imports?: readonly string[] | undefined
  readonly weakImports?: readonly string[] | undefined
}

/** Text that defines anything has other characters. */
export function isDescriptor(source: string): boolean {
  return /^[A-Za-z0-9+/]+=*\s*$/.test(source)
}

export function addDescriptor(base64: string, root: Root): ProtoFile {
  const file = JSON.parse(messageJson(FILE, Buffer.from(base64, 'base64'))) as ProtoFile & Scope
  addTypes(file, file.package ? root.define(file.package) : root)
  return file
}

function addTypes({ messages = [], enums = [] }: Scope, parent: protobuf.NamespaceBase): void {
  for (const { name, values = [] } of enums)
    parent.add(new protobuf.Enum(name, Object.fromEntries(values.map((value) => [value.name, value.number ?? 0]))))
  for (const message of messages) {
    const { fields = [], options } = message
    const type = new protobuf.Type(message.name, { map_entry: options?.isMapEntry })
    parent.add(type)
    for (const { name, number = 0, label, type: scalar, typeName } of fields)
      type.add(new protobuf.Field(name, number, typeName ?? scalar, label === LABEL_REPEATED ? 'repeated' : 'optional'))
    for (const [index, members] of Map.groupBy(fields, ({ oneof }) => oneof)) {
      const names = members.map(({ name }) => name)
      if (index !== undefined) type.add(new protobuf.OneOf(`oneof ${index}`, names))
    }
    addTypes(message, type)
  }
}
