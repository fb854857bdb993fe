/** DescribeAcls (API key 29): lists the ACLs that match a filter (KIP-140). */
import { array, int16, int32, int8, request, response, string } from '../schema.ts'

export const describeAclsRequest = request(29, {
  name: 'DescribeAclsRequest',
  versions: '1-3',
  flexible: '2+',
  fields: {
    resourceTypeFilter: int8('0+'),
    resourceNameFilter: string('0+', { nullable: true, about: 'Null matches any.' }),
    patternTypeFilter: int8('1+', { default: 3 }),
    principalFilter: string('0+', { nullable: true, about: 'Null matches any.' }),
    hostFilter: string('0+', { nullable: true, about: 'Null matches any.' }),
    operation: int8('0+'),
    permissionType: int8('0+'),
  },
})

export const describeAclsResponse = response(29, {
  name: 'DescribeAclsResponse',
  versions: '1-3',
  flexible: '2+',
  fields: {
    throttleTimeMs: int32('0+', { about: 'How long the client is throttled by a quota.' }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: true }),
    resources: array('0+', {
      resourceType: int8('0+'),
      resourceName: string('0+'),
      patternType: int8('1+', { default: 3, about: '3: literal; 4: prefixed.' }),
      acls: array('0+', {
        principal: string('0+'),
        host: string('0+'),
        operation: int8('0+'),
        permissionType: int8('0+'),
      }),
    }),
  },
})
