import { type Address, addressNamed, addressOf } from './address.ts'
import type { Revision } from './revision.ts'

/** The singleton actor for the cluster's identity, API keys and freeze. */
export const CLUSTER: Address<'cluster'> = addressOf('cluster', 'main')
/** The singleton actor for gossip key rotation. */
export const KEYRING: Address<'keyring'> = addressOf('keyring', 'gossip')

export const jobAddress = (id: string): Address<'job'> => addressOf('job', id)
export const groupAddress = (name: string): Address<'group'> => addressOf('group', name)
export const rolloutAddress = (group: string, revision: Revision): Address<'rollout'> =>
  addressOf('rollout', group, revision)
export const policyRunAddress = (group: string, revision: Revision): Address<'policy-run'> =>
  addressOf('policy-run', group, revision)
/** `name` is `GROUP/JOB`, or `GROUP` for a job that started before fold version 16. */
export const waitAddress = (name: string): Address<'wait'> => addressOf('wait', name)
export const policyAddress = (name: string): Address<'policy'> => addressOf('policy', name)
export const subscriptionAddress = (group: string, node: string): Address<'sub'> =>
  addressOf('sub', group, node)
export const nodeAddress = (name: string): Address<'node'> => addressOf('node', name)
export const identityAddress = (keyHex: string): Address<'identity'> => addressOf('identity', keyHex)
export const tokenAddress = (id: string): Address<'token'> => addressOf('token', id)
export const keyAddress = (name: string): Address<'key'> => addressOf('key', name)
export const userAddress = (name: string): Address<'person'> => addressOf('person', name)
/** A change request is stored as a `proposal`. */
export const requestAddress = (id: string): Address<'proposal'> => addressOf('proposal', id)
export const deploymentStateAddress = (path: string): Address<'stack'> => addressNamed('stack', path)
export const upgradeAddress = (offer: string): Address<'upgrade'> => addressOf('upgrade', offer)
export const upgradeStepAddress = (path: string): Address<'turn'> => addressNamed('turn', path)
export const lockAddress = (resource: string): Address<'lock'> => addressOf('lock', resource)
export const callerAddress = (principal: string): Address<'caller'> => addressOf('caller', principal)
/** The receipt of an idempotency key is stored as a `request`. */
export const receiptAddress = (principal: string, generation: number, digest: string): Address<'request'> =>
  addressOf('request', principal, generation, digest)
/** The address of a receipt from before fold version 3. */
export const timedReceiptAddress = (digest: string): Address<'request'> => addressOf('request', digest)
/** Returns the address prefix of a caller's receipts, optionally for one generation. */
export const receiptPrefixOf = (principal: string, generation?: number): string =>
  `${generation === undefined ? addressOf('request', principal) : addressOf('request', principal, generation)}/`
/** `subject` is itself an address: `alert/flapping/node/n7`. */
export const alertAddress = (kind: string, subject: string): Address<'alert'> =>
  addressOf('alert', kind, subject)
export const receiverAddress = (name: string): Address<'receiver'> => addressOf('receiver', name)
