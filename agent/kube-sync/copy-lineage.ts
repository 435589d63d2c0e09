// A copy mixes the group's values with those of a chart. Only the order of the copies shows which of them changed.

import type { Copy } from './copies.ts'

const STEPS_MAX = 32

/** The copies that were current at one time. */
export interface Step {
  /** Identifies the group's values. */
  readonly digest: string
  /** Copies with the same edition have the same values from their original. */
  readonly copies: readonly { readonly kind: string; readonly name: string; readonly edition: string }[]
  readonly isRolledBack?: boolean
}

/** Remembers the recent copies of one binding. */
export class CopyLineage {
  steps: readonly Step[] = []
  /** An edit of a followed ConfigMap is a change of the group's values, and not of the chart's. */
  readonly isFollowed: boolean

  constructor(isFollowed = false) {
    this.isFollowed = isFollowed
  }

  observe(digest: string, current: readonly Pick<Copy, 'kind' | 'name' | 'equalsOriginal'>[]): void {
    const last = this.steps.at(-1)
    const hasNames = (step: Step): boolean =>
      step.copies.map(({ name }) => name).join() === current.map(({ name }) => name).join()
    const isSameGroup = last?.digest === digest
    if (isSameGroup && hasNames(last)) return
    const copies = current.map(({ kind, name, equalsOriginal }) => {
      const edition = isSameGroup ? name : last?.copies.find(one => one.kind === kind)?.edition
      return { kind, name, edition: this.editionOf(name) ?? (equalsOriginal ? '' : (edition ?? '')) }
    })
    const target = this.steps.findLastIndex(
      step => step.isRolledBack !== true && (hasNames(step) || (!isSameGroup && step.digest === digest)),
    )
    const earlier = this.steps.map((step, index) =>
      target >= 0 && index > target ? { ...step, isRolledBack: true } : step,
    )
    this.steps = [...earlier, { digest, copies }].slice(-STEPS_MAX)
  }

  editionOf(name: string): string | undefined {
    return this.steps.flatMap(({ copies }) => copies).find(one => one.name === name)?.edition
  }

  /** A copy that a later change has replaced was not rolled back. */
  isRolledBack(name: string): boolean {
    return this.steps.findLast(({ copies }) => copies.some(one => one.name === name))?.isRolledBack === true
  }
}
