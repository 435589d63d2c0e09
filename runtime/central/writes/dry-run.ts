import type { Caller } from '../../control/caller.ts'
import type { ApplyOptions, DryRunView, ControlWrites } from '../../control/writes.ts'
import { prepareApply } from '../../engine/prepare-apply.ts'
import { hiddenFrom, kept } from '../../governance/reader.ts'
import type { ManifestDocument, ManifestSource } from '../../manifest/manifest-document.ts'
import { withPlainSecrets } from './plain-secrets.ts'
import { previewOf } from './preview.ts'
import { policyWarnings } from './refuse-refuted.ts'
import { rulesChanged, valuesThatBreak } from './values-that-break.ts'
import { dryRunJob, jobRequest, type WritesContext } from './writes-context.ts'

/** Whom no role keeps from anything. */
const ANYBODY: Caller = { principal: 'system', scopes: ['admin'] }

/** Reads manifests, and refuses those that an apply by this caller refuses before it is prepared. */
export type CheckSources = (
  sources: readonly ManifestSource[],
  caller: Pick<Caller, 'scopes'>,
) => Promise<readonly ManifestDocument[]>

/**
 * An apply that is prepared and folded as any other, and dropped then. So no check can be missing here: what refuses
 * the apply refuses this, in the same words.
 */
export function dryRunWrites(
  context: WritesContext,
  check: CheckSources,
): Pick<ControlWrites, 'dryRun' | 'preview'> {
  const tryOut = async (
    documents: readonly ManifestDocument[],
    options: ApplyOptions,
    { principal, scopes }: Caller,
    shownTo = principal,
  ): Promise<DryRunView> => {
    // Without its idempotency key: the apply itself may follow under that.
    const asked = jobRequest(context, { principal, scopes }, 'apply', options)
    const { preview } = await dryRunJob(context, asked, preparation => {
      const { from, ...prepared } = prepareApply(preparation, asked, documents)
      return { ...prepared, preview: from && previewOf(preparation, documents, from) }
    })
    if (preview === undefined) throw kept('a part of what is declared')
    const rules = rulesChanged(context.leader.view, documents)
    const broken = [
      ...(await valuesThatBreak(context, shownTo, documents, rules)),
      ...policyWarnings(context.leader.view, documents),
    ]
    const diff = await withPlainSecrets(preview.diff)
    if (broken.length === 0) return { ...preview, diff }
    return { ...preview, diff: { ...diff, warnings: [...(diff.warnings ?? []), ...broken] } }
  }
  return {
    dryRun: async (sources, options, caller) => tryOut(await check(sources, caller), options, caller),
    async preview(sources, caller) {
      if (caller.scopes.includes('admin')) return tryOut(await check(sources, caller), {}, caller)
      const documents = await check(sources, ANYBODY)
      const hidden = hiddenFrom(context.leader.view, caller.principal, documents)
      if (hidden !== undefined) throw kept(hidden.path)
      return tryOut(documents, {}, ANYBODY, caller.principal)
    },
  }
}
