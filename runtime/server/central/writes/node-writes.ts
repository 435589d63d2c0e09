import { nodeAddress } from '../../../../actors/domain/addresses.ts'
import { KonorError } from '../../../../actors/domain/errors/konor-error.ts'
import type { Caller } from '../../../core/contract/caller.ts'
import { parseLinkAddress } from '../../../network/links/link.ts'
import { contextOf, isDone, nodeStateOf } from '../../../core/kernel/actor-record.ts'
import type { ControlWrites } from '../../../core/contract/writes.ts'
import { submitPlain, type WritesContext, isAuthorized } from './writes-context.ts'

type NodeWrites = Pick<
  ControlWrites,
  | 'drainNode'
  | 'undrainNode'
  | 'forgetProcess'
  | 'forgetLostNodes'
  | 'removeNode'
  | 'freeze'
  | 'thaw'
  | 'announce'
  | 'barrier'
>

const SYSTEM: Caller = { principal: 'system', scopes: ['admin'] }

/** Writes for nodes and for the whole cluster. */
export function nodeWrites(context: WritesContext): NodeWrites {
  const mayControl = (node: string, caller: Caller): boolean =>
    isAuthorized(context, caller, 'drain-node', { node })
  return {
    async drainNode(name, caller) {
      // Draining is idempotent. A repeat writes no record and does not fail.
      if (lifecycleOf(context, name) === 'draining' && mayControl(name, caller))
        return context.reads.node(name)
      await submitPlain(context, caller, 'drain-node', { node: name })
      return context.reads.node(name)
    },
    async undrainNode(name, caller) {
      const lifecycle = lifecycleOf(context, name)
      // A node in service needs no change. The fold rejects an unknown or removed node.
      const isServing = lifecycle !== undefined && lifecycle !== 'draining' && lifecycle !== 'left'
      if (!isServing || !mayControl(name, caller))
        await submitPlain(context, caller, 'undrain-node', { node: name })
      return context.reads.node(name)
    },
    async forgetProcess(name, { process, group }, caller) {
      await submitPlain(context, caller, 'forget-process', {
        node: name,
        process,
        ...(group !== undefined && { group }),
      })
      return context.reads.node(name)
    },
    async forgetLostNodes(group, caller) {
      await submitPlain(context, caller, 'forget-lost', { group })
    },
    async removeNode(name, caller) {
      // A retry with an idempotency key succeeds. Without a key, a removed node is not found.
      const mayRepeat = caller.idempotencyKey !== undefined && caller.scopes.includes('admin')
      if (mayRepeat && lifecycleOf(context, name) === 'left') return
      await submitPlain(context, caller, 'remove-node', { node: name, rotate: true })
    },
    async freeze(caller) {
      await submitPlain(context, caller, 'freeze', {})
    },
    async thaw(caller) {
      await submitPlain(context, caller, 'thaw', {})
    },
    async announce(addresses, caller) {
      for (const address of addresses) refuseUnreachable(address)
      await submitPlain(context, caller, 'announce', { addresses })
      const nodes = context.leader.view.list('node').flatMap(one => (isDone(one) ? [] : contextOf(one).name))
      const unlinked = nodes.filter(node => context.isLinked?.(node) !== true)
      return { addresses, linked: nodes.length - unlinked.length, unlinked }
    },
    async barrier() {
      const { timeline, seq } = await submitPlain(context, SYSTEM, 'barrier', {})
      return `${timeline}-${seq}`
    },
  }
}

function refuseUnreachable(address: string): void {
  const { host, port } = parseLinkAddress(address)
  if (port > 0 && !/^(?:0\.0\.0\.0|::)$|,/.test(host)) return
  const message = `agents cannot connect to ${address}: specify a host and link port that they can reach`
  throw new KonorError('KONOR_ENGINE_INVALID', message)
}

function lifecycleOf({ leader }: WritesContext, name: string): string | undefined {
  const record = leader.view.get(nodeAddress(name))
  return record && nodeStateOf(record).lifecycle
}
