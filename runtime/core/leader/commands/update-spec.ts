import { documentAddress } from '../../../../actors/domain/address.ts'
import type { CborValue } from '../../../../actors/domain/canonical/cbor-value.ts'
import { digestOf } from '../../../../actors/domain/canonical/digest.ts'
import type { Stamp } from '../../../../actors/domain/instruction.ts'
import type { CommandHandler } from '../../kernel/input.ts'
import type { ActionBody } from '../../kinds/kind.ts'
import { declareDocument } from './declare-body.ts'
import { storeReceipt, idempotent } from './idempotency.ts'
import { notFound } from './refusals.ts'
import { declaredDocument } from '../state-queries.ts'

/**
 * Returns the handler of an action that writes a new version of a plain document. The handler is audited as
 * `KIND.ACTION` and honors idempotency keys. `update` must be pure, and its result must satisfy the kind's schema.
 * The command's `authorize` is the only role check, and no declaration hook runs. Do not use this for a kind that has
 * files or that a Source can manage.
 */
export function updateSpec<Spec extends object>(
  kind: string,
  action: string,
  update: (spec: Spec, at: Stamp) => Spec,
): CommandHandler<ActionBody> {
  return idempotent((view, input, at, position) => {
    const { name } = input.body
    const audit = { action: `${kind}.${action}`, resource: documentAddress(kind, name), detail: {} }
    const document = declaredDocument(view, kind, name)
    if (document === undefined) return notFound(kind, name, audit)
    const { labels, namespace, head } = document
    const spec = update(document.spec as Spec, at) as Readonly<Record<string, CborValue>>
    const content = { ...(namespace !== undefined && { namespace }), labels, spec }
    const declare = { ...content, digest: digestOf(content) }
    const change = declareDocument(view, { kind, name, base: head.version, declare }, input.by, '')
    return { audit, instructions: [change, ...storeReceipt(view, input, position, {})], reply: null }
  })
}
