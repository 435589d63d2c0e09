import {
  CHANGE_ACTIONS,
  type Diagnostic,
  isLoss,
  noteText,
  type ResourceChange,
} from '../../../actors/vocabulary/engine-plan.ts'
import {
  type DeliveryView,
  type DeploymentView,
  type EnginePlanView,
  type EnginePreview,
  mayChange,
  overriddenText,
} from '../../core/contract/deployment-views.ts'
import { visibleText } from '../../lib/ports/printable-text.ts'

/** What an engine would do, in its own words. What was not planned is never shown as unchanged. */
export function previewText(preview: EnginePreview): string {
  const name = `deployment${preview.path}`
  if ('unplanned' in preview)
    return block(`${name}: no engine plan, so the changes are unknown`, [preview.unplanned])
  const denied = block(`${name}: this plan would be denied`, preview.denied ?? [])
  if (!mayChange(preview)) return `${name}: no resource changes\n${notesText(preview)}${denied}`
  return planText(`${name}: the engine would`, preview) + denied
}

/** Whether a plan waits for a publisher. An apply that was aborted half way is `paused` too. */
export function isAtGate({ state, actions }: DeploymentView): boolean {
  return state === 'paused' && actions.includes('promote')
}

/** Why a deployment is not ready, and what a person needs to decide how it goes on. */
export function troubleText(view: DeploymentView, plan: EnginePlanView | undefined): string {
  const { waitsFor, held, diagnostics = [], unknown = [] } = view
  return [
    block('Delivery', view.delivery === undefined ? [] : deliveryLines(view.delivery)),
    plan === undefined ? notesText(view) : newestPlanText(view, plan),
    block('Engine errors', diagnostics.flatMap(diagnosticLines)),
    block('Changes with an unknown outcome', unknown.map(changeLine)),
    block('Waiting for', waitsFor === undefined ? [] : [waitsFor]),
    block('Held', held === undefined ? [] : [held]),
    block('Drift check error', view.unlooked === undefined ? [] : [view.unlooked]),
    block('Overridden', (view.overridden ?? []).map(overriddenText)),
  ]
    .filter(part => part !== '')
    .join('\n')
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
  if (isAtGate(view)) return planText(`Plan ${shortDigest(plan)} needs approval. It would`, plan)
  if (view.state === 'drifted') return planText('To repair the drift, the engine would', plan)
  return block(`Latest plan: ${countsText(plan)}`, plan.changes.map(changeLine)) + notesText(plan)
}

/** Enough of its digest for `konor rollout promote --plan`. */
export function shortDigest({ digest }: EnginePlanView): string {
  return digest?.slice(0, 12) ?? ''
}

/** The losses come last, where a long plan does not scroll them away. */
function planText(title: string, plan: EnginePlanView): string {
  const { counts, changes, text } = plan
  const losses = changes.filter(isLoss).map(changeLine)
  const more = counts.replace + counts.destroy - losses.length
  const said = text.trim() === '' ? changes.map(changeLine) : [text.replace(/^\n+/, '').trimEnd()]
  return (
    block(`${title} ${countsText(plan)}`, said) +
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

/** Lines below a title; nothing without lines. They may be an engine's, so none of them can steer a terminal. */
export function block(title: string, lines: readonly string[]): string {
  if (lines.length === 0) return ''
  return visibleText(`${title}\n${indented(lines.join('\n').replaceAll('\r\n', '\n'))}\n`)
}

function indented(text: string): string {
  return text.replaceAll(/^(?=.)/gm, '  ')
}
