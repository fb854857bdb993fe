/** DeleteAcls (API key 31): removes the ACLs that match each filter (KIP-140). */
import { array, int16, int32, int8, request, response, string } from '../schema.ts'

export const deleteAclsRequest = request(31, {
  name: 'DeleteAclsRequest',
  versions: '1-3',
  flexible: '2+',
  fields: {
    filters: array('0+', {
      resourceTypeFilter: int8('0+'),
      resourceNameFilter: string('0+', { nullable: true, about: 'Null matches any.' }),
      patternTypeFilter: int8('1+', { default: 3 }),
      principalFilter: string('0+', { nullable: true, about: 'Null matches any.' }),
      hostFilter: string('0+', { nullable: true, about: 'Null matches any.' }),
      operation: int8('0+'),
      permissionType: int8('0+'),
    }),
  },
})

export const deleteAclsResponse = response(31, {
  name: 'DeleteAclsResponse',
  versions: '1-3',
  flexible: '2+',
  fields: {
    throttleTimeMs: int32('0+', { about: 'How long the client is throttled by a quota.' }),
    filterResults: array('0+', {
      errorCode: int16('0+'),
      errorMessage: string('0+', { nullable: true }),
      matchingAcls: array('0+', {
        errorCode: int16('0+'),
        errorMessage: string('0+', { nullable: true }),
        resourceType: int8('0+'),
        resourceName: string('0+'),
        patternType: int8('1+', { default: 3, about: '3: literal; 4: prefixed.' }),
        principal: string('0+'),
        host: string('0+'),
        operation: int8('0+'),
        permissionType: int8('0+'),
      }),
    }),
  },
})
