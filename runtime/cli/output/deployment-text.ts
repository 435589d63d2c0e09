import {
  CHANGE_ACTIONS,
  type Diagnostic,
  isDestructive,
  noteText,
  type ResourceChange,
} from '../../../actors/domain/engine-plan.ts'
import {
  type DeliveryView,
  type DeploymentView,
  type EnginePlanView,
  type EnginePreview,
  mayChange,
  overriddenText,
} from '../../core/contract/deployment-views.ts'
import { visibleText } from '../../lib/text/printable-text.ts'
import { paragraphs } from './print.ts'

/** Formats an engine's preview with the engine's own text. A deployment without a plan is never shown as unchanged. */
export function previewText(preview: EnginePreview): string {
  const name = `deployment${preview.path}`
  if ('unplanned' in preview)
    return block(`${name}: no engine plan, so the changes are unknown`, [preview.unplanned])
  const denied = block(`${name}: this plan would be denied`, preview.denied ?? [])
  if (!mayChange(preview)) return `${name}: no resource changes\n${notesText(preview)}${denied}`
  return planText(`${name}: the engine would`, preview) + denied
}

/**
 * Whether a plan waits for a publisher's approval. `paused` is not enough, because an aborted apply is also `paused`.
 */
export function awaitsApproval({ state, actions }: DeploymentView): boolean {
  return state === 'paused' && actions.includes('promote')
}

/** Explains why a deployment is not ready, with the details that a user needs to decide how to proceed. */
export function problemText(view: DeploymentView, plan: EnginePlanView | undefined): string {
  const { waitsFor, held, diagnostics = [], unknown = [] } = view
  return paragraphs([
    block('Delivery', view.delivery === undefined ? [] : deliveryLines(view.delivery)),
    plan === undefined ? notesText(view) : newestPlanText(view, plan),
    block('Engine errors', diagnostics.flatMap(diagnosticLines)),
    block('Changes with an unknown outcome', unknown.map(changeLine)),
    block('Waiting for', waitsFor === undefined ? [] : [waitsFor]),
    block('Held', held === undefined ? [] : [held]),
    block('Drift check error', view.driftCheckError === undefined ? [] : [view.driftCheckError]),
    block('Overridden', (view.overridden ?? []).map(overriddenText)),
  ])
}

function deliveryLines({ source, url, branch, folder, commit, argocd, unwatched }: DeliveryView): string[] {
  const at = argocd?.revision === undefined ? '' : ` at ${argocd.revision.slice(0, 12)}`
  return [
    `repository: ${url} (source ${source}), branch ${branch}, folder ${folder}`,
    `commit: ${commit ?? 'none yet'}`,
    argocd &&
      `Argo CD: ${argocd.application} was ${argocd.sync}${at} and ${argocd.health}, last seen ${argocd.seenAt}`,
    argocd?.message,
    unwatched,
  ].filter(line => line !== undefined)
}

function newestPlanText(view: DeploymentView, plan: EnginePlanView): string {
  if (awaitsApproval(view)) return planText(`Plan ${shortDigest(plan)} needs approval. It would`, plan)
  if (view.state === 'drifted') return planText('To repair the drift, the engine would', plan)
  return block(`Latest plan: ${countsText(plan)}`, plan.changes.map(changeLine)) + notesText(plan)
}

/** Returns a digest prefix that is long enough for `konor rollout promote --plan`. */
export function shortDigest({ digest }: EnginePlanView): string {
  return digest?.slice(0, 12) ?? ''
}

/** Destructive changes come last, so that a long plan does not scroll them out of view. */
function planText(title: string, plan: EnginePlanView): string {
  const { counts, changes, text } = plan
  const losses = changes.filter(isDestructive).map(changeLine)
  const more = counts.replace + counts.destroy - losses.length
  const details = text.trim() === '' ? changes.map(changeLine) : [text.replace(/^\n+/, '').trimEnd()]
  return (
    block(`${title} ${countsText(plan)}`, details) +
    notesText(plan) +
    block('Destructive changes', [...losses, ...(more > 0 ? [`and ${more} more`] : [])])
  )
}

function notesText({ notes = [] }: Pick<EnginePlanView, 'notes'>): string {
  return block('Notes', notes.map(noteText))
}

function countsText({ counts }: EnginePlanView): string {
  const some = CHANGE_ACTIONS.filter(action => counts[action] > 0)
  return some.map(action => `${action} ${counts[action]}`).join(', ') || 'change no resource'
}

function changeLine({ action, address, why }: ResourceChange): string {
  return `${action} ${address}${why ? ` (${why})` : ''}`
}

function diagnosticLines({ file, line, address, summary, detail }: Diagnostic): readonly string[] {
  const place = file === undefined || line === undefined ? file : `${file}:${line}`
  const head = [place, address, summary].filter(Boolean).join(': ')
  return [head, ...(detail ? [indented(detail.trimEnd())] : [])]
}

/**
 * Formats lines under a title, or returns nothing without lines. Escapes control characters, because the lines may
 * come from an engine.
 */
export function block(title: string, lines: readonly string[]): string {
  if (lines.length === 0) return ''
  return visibleText(`${title}\n${indented(lines.join('\n').replaceAll('\r\n', '\n'))}\n`)
}

function indented(text: string): string {
  return text.replaceAll(/^(?=.)/gm, '  ')
}
