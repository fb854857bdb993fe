import { quantityValue } from '../../../operator/resources/quantity.ts'
import type { SourceField } from '../source-field.ts'

const EPHEMERAL_SIZE = '10Gi'

interface Volume {
  readonly source: SourceField
  readonly size: string
  readonly sizeBytes: number
  readonly storageClassName: string | undefined
  readonly isDeleted: boolean
}

/** One volume per broker, as large as the largest pool's. It is deleted with the Cluster only if all of Strimzi's were. */
export function convertStorage(storages: readonly SourceField[]): object {
  const volumes = storages.map(readVolume)
  const { size, sizeBytes, storageClassName } = volumes.reduce((a, b) => (b.sizeBytes > a.sizeBytes ? b : a))
  for (const volume of volumes) {
    if (volume.sizeBytes === sizeBytes && volume.storageClassName === storageClassName) continue
    volume.source.note(`all brokers get the size and class of the largest pool: ${size}`)
  }
  return { size, storageClassName, deletionPolicy: volumes.every(({ isDeleted }) => isDeleted) ? 'Delete' : 'Retain' }
}

function readVolume(source: SourceField): Volume {
  const type = source.at('type').string()
  if (type === 'jbod') return mergeVolumes(source)
  const isEphemeral = type === 'ephemeral'
  if (!isEphemeral && type !== 'persistent-claim')
    throw source.at('type').error('must be persistent-claim, jbod or ephemeral')
  source.at('id').skip()
  source.at('kraftMetadata').skip()
  const sizeField = source.at(isEphemeral ? 'sizeLimit' : 'size')
  const size = sizeField.string() ?? (isEphemeral ? EPHEMERAL_SIZE : '')
  const sizeBytes = quantityValue(size) ?? 0
  if (sizeBytes <= 0) throw sizeField.error('must be a quantity, such as 100Gi')
  if (isEphemeral) source.note(`ephemeral storage becomes a PVC of ${size}`)
  const isDeleted = source.at('deleteClaim').boolean() ?? false
  return { source, size, sizeBytes, storageClassName: source.at('class').string(), isDeleted }
}

function mergeVolumes(source: SourceField): Volume {
  const volumes = source.at('volumes').items().map(readVolume)
  const [first] = volumes
  if (first === undefined) throw source.at('volumes').error('must list a volume')
  if (volumes.length === 1) return first
  const sizeBytes = volumes.reduce((sum, volume) => sum + volume.sizeBytes, 0)
  const size = `${Math.ceil(sizeBytes / 2 ** 30)}Gi`
  source.note(`${volumes.length} JBOD volumes become one of ${size}, with the class of the first`)
  return { ...first, source, size, sizeBytes, isDeleted: volumes.every(({ isDeleted }) => isDeleted) }
}
