/** Converts ACLs and the authorizer's settings. What cannot be converted denies more, never less. */
import { parseBinding } from '../../../broker/admin/users/acl-bindings.ts'
import { ErrorCode, KafkaError } from '../../../broker/protocol/error-codes.ts'
import { PRINCIPAL_TYPE, type Acl } from '../../../broker/security/authorization/acl.ts'
import { AclIndex } from '../../../broker/security/authorization/acl-index.ts'
import { listProblems } from '../../../config/static-config.ts'
import type { ClusterSecurity } from '../../../crds/types/cluster-security.ts'
import { ANONYMOUS, isNamespacedPrincipal, WILDCARD, type AclRule } from '../../../crds/types/user.ts'
import { aclView, type Binding } from '../../acl/acl-selection.ts'
import { aclText } from '../../acl/list-acls.ts'
import { printable } from '../../client/output.ts'
import { UsageError } from '../../shared/errors.ts'
import { AUTHORIZERS } from '../../start/security/kafka/kafka-security.ts'
import { HOST_RULES } from '../verdict.ts'
import { brokerSetting, superUsersOf, type Conversion } from './conversion.ts'
import { kafkaListeners } from './kafka-listeners.ts'

/** Kafka compares hosts as text, with a client's IPv6 address in this form. Ottla compares addresses. */
const JAVA_IPV6 = /^(?!0:0:0:0:0:ffff:)((0|[1-9a-f][\da-f]{0,3})(:|$)){8}$/
/** A certificate's subject as Java spells it. Ottla also matches OpenSSL's spelling. */
const JAVA_SUBJECT =
  /^(((CN|C|L|ST|STREET|O|OU|UID|DC)=([^,=+<>#;"\\]|\\[,=+<>#;"\\ \r]|\\00)*|[\w.]+=#[\da-f]+)([,+]|$))+$/
const OTHER_SPELLING = "Kafka never spells a certificate's subject like this, but Ottla could match it."
const ALLOW_EVERYONE = 'allow.everyone.if.no.acl.found'

/** By principal, with its Deny rules first. Errors: UsageError if a Deny cannot be expressed. */
export function convertAcls(conversion: Conversion): Map<string, AclRule[]> {
  const { kafka, report } = conversion
  const acls: Acl[] = []
  const lostDenials: string[] = []
  for (const binding of kafka.acls ?? []) {
    try {
      acls.push(convertAcl(binding, conversion))
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error
      if (aclView(binding)['permission'] === 'Allow')
        report.addGap('Access', `Left out: ${error.message}`, aclText(binding))
      else lostDenials.push(printable(`${aclText(binding)}: ${error.message}`))
    }
  }
  if (lostDenials.length > 0) {
    throw new UsageError(
      `nothing was imported: these Deny ACLs cannot be expressed, and clients could gain access without them. Replace them on Kafka.\n  ${listProblems(lostDenials, '\n  ')}`,
    )
  }
  acls.sort((a, b) => Number(b.permission === 'Deny') - Number(a.permission === 'Deny'))
  return new Map([...Map.groupBy(acls, ({ principal }) => principal)].map(([name, own]) => [name, rulesOf(own)]))
}

function isOtherSpelling(conversion: Conversion, principal: string): boolean {
  return (
    /^[\w.]+=/.test(principal) &&
    !JAVA_SUBJECT.test(principal) &&
    kafkaListeners(conversion).some(({ securityProtocol }) => securityProtocol === 'SSL')
  )
}

function convertAcl(binding: Binding, conversion: Conversion): Acl {
  const { target, report } = conversion
  const acl = parseBinding(binding)
  const refusal = (message: string): KafkaError => new KafkaError(ErrorCode.INVALID_REQUEST, message)
  if (acl.host.includes('/')) throw refusal('The host must be one address, not a range.')
  const widenings = {
    [OTHER_SPELLING]: isOtherSpelling(conversion, acl.principal),
    'Kafka matches this spelling of the host more narrowly than Ottla.':
      acl.host.includes(':') && !JAVA_IPV6.test(acl.host),
    'A principal of this form belongs to a Kubernetes namespace.':
      !target.isStandalone && isNamespacedPrincipal(acl.principal),
  }
  for (const [reason] of Object.entries(widenings).filter(([, applies]) => applies)) {
    if (acl.permission === 'Allow') throw refusal(reason)
    report.add('Access', `May deny more: ${reason}`, aclText(binding))
  }
  if (acl.host === WILDCARD) return acl
  if (target.isStandalone)
    report.add('Access', "A host is the address that Ottla sees: behind a proxy, the proxy's.", aclText(binding))
  else report.addWiderAccess(`${HOST_RULES}.`, aclText(binding))
  return acl
}

function rulesOf(acls: readonly Acl[]): AclRule[] {
  const rules = new Map<string, AclRule>()
  for (const { resourceType, name, patternType, permission, host, operation } of acls) {
    const rule = {
      resourceType,
      name,
      ...(patternType !== 'Literal' && { patternType }),
      ...(permission !== 'Allow' && { permission }),
      ...(host !== WILDCARD && { host }),
    }
    const key = JSON.stringify(rule)
    rules.set(key, { ...rule, operations: [...new Set(rules.get(key)?.operations).add(operation)] })
  }
  return [...rules.values()]
}

/** Undefined if Kafka has no authorizer. */
export function convertAuthorizer(
  conversion: Conversion,
  rules: ReadonlyMap<string, readonly AclRule[]>,
  hasOpenListener: boolean,
): ClusterSecurity | undefined {
  const { kafka, target, report } = conversion
  const authorizer = brokerSetting(conversion, 'authorizer.class.name')
  if (kafka.acls === undefined && !authorizer) return undefined
  if (authorizer && !AUTHORIZERS.includes(authorizer))
    report.addWiderAccess('only the ACLs that this plugin lists are enforced, and none of its other rules.', authorizer)
  for (const name of ['super.users', ALLOW_EVERYONE]) {
    if (kafka.brokers[0].config.has(name) && brokerSetting(conversion, name) === undefined)
      report.addGap(
        'Access',
        'Left out: Kafka hides the value. Pass a server.properties that has it as --server-config.',
        name,
      )
  }
  if (brokerSetting(conversion, ALLOW_EVERYONE)?.toLowerCase() === 'true') {
    const reason = `${ALLOW_EVERYONE} has no equivalent, so these are closed. Add ACLs, or find them with authorization: Audit.`
    const index = new AclIndex(rules)
    report.addGap('Access', reason, 'every resource without an ACL')
    for (const { name } of kafka.topics)
      if (!index.covers('Topic', name)) report.addGap('Access', reason, `topic ${name}`)
  }
  const superUsers = [...superUsersOf(conversion)].filter((each) => {
    if (each === PRINCIPAL_TYPE + ANONYMOUS && !hasOpenListener) {
      report.add(
        'Access',
        'Left out: no listener needs this super user, and one that you add would be open to all.',
        each,
      )
      return false
    }
    if (isOtherSpelling(conversion, each.slice(PRINCIPAL_TYPE.length))) {
      report.addGap('Access', `Left out: ${OTHER_SPELLING}`, each)
      return false
    }
    const isValid =
      /^User:.+$/.test(each) && (target.isStandalone || !isNamespacedPrincipal(each.slice(PRINCIPAL_TYPE.length)))
    if (!isValid) report.addGap('Access', 'Left out: this principal cannot be a super user.', each)
    else report.add('Access', 'These super users may do anything, on every listener.', each)
    return isValid
  })
  return { authorization: 'Enforce', ...(superUsers.length > 0 && { superUsers }) }
}
