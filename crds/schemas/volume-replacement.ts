import {
  REPLACEMENT_CAUSES,
  REPLACEMENT_STEPS,
  type FormerVolume,
  type VolumeReplacement,
} from '../types/volume-replacement.ts'
import { integer, object, oneOf, optional, text } from './schema.ts'

export const volumeReplacement = object<VolumeReplacement>('The volume that the operator is replacing.', {
  brokerId: integer('Its broker.'),
  cause: oneOf('Why it is replaced.', REPLACEMENT_CAUSES),
  step: oneOf('How far that is.', REPLACEMENT_STEPS),
  since: text('When the step began.'),
  generation: integer('The metadata.generation at which the replacement began.'),
  failure: optional(text('Why it is taken back.')),
  former: object<FormerVolume>('The volume before the replacement.', {
    claimUid: text('The UID of its PVC.'),
    volumeName: text('Its PersistentVolume.'),
    storageClassName: text('Its StorageClass.'),
    size: text('Its size.'),
    reclaimPolicy: text('Its reclaim policy, which is Retain during the replacement.'),
    directoryId: text("The broker's directory id on it."),
  }),
})
