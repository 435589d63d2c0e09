// Compares the doctor's failures with what happens to three values. It knows no rule of the doctor or of a rollout.

import { DoctorStage, type Outcome, type Value, VALUES } from './doctor-stage.ts'
import { followFixes } from './follow-fix.ts'
import type { Setup } from './setup.ts'

/**
 * These need no wrong outcome. A service without counts fails even if another service stops the change. A short bake
 * races with the crash, and can lose.
 */
const UNPROVEN_CODES = ['uncounted', 'short-bake']
/** These state that no change commits. */
const BLOCKING_CODES = ['max-nodes', 'empty-wave', 'missing-process', 'empty-upstream']

export function isWrong(value: Value, { isCommitted }: Outcome): boolean {
  return isCommitted !== (value === 'harmless')
}

export async function failingCodes(setup: Setup): Promise<readonly string[]> {
  const failures = await DoctorStage.play(setup, stage => stage.failures())
  return [...new Set(failures.map(({ code }) => code))]
}

/** Returns where the doctor and the outcomes disagree. Each value gets its own cluster. */
export async function findDisagreements(setup: Setup): Promise<readonly string[]> {
  const codes = await failingCodes(setup)
  const wrong = new Map<Value, string>()
  for (const value of VALUES) {
    const outcome = await DoctorStage.play(setup, stage => stage.send(value))
    if (isWrong(value, outcome)) wrong.set(value, outcome.text)
  }
  if (codes.length === 0) return [...wrong].map(([value, text]) => `no fail, but the ${value} value ${text}`)
  const needless = codes.filter(code =>
    BLOCKING_CODES.includes(code)
      ? !wrong.has('harmless')
      : wrong.size === 0 && !UNPROVEN_CODES.includes(code),
  )
  return [...needless.map(code => `${code} fails without its harm`), ...(await findHarmAfterFixes(setup))]
}

/** Follows the printed fixes, and returns what still goes wrong. An accepted risk remains a risk. */
export function findHarmAfterFixes(setup: Setup): Promise<readonly string[]> {
  return DoctorStage.play(setup, async stage => {
    const fixes = (await followFixes(stage)).join('; ')
    const harms: string[] = []
    for (const value of VALUES.filter(one => one !== 'failing' || !fixes.includes('acceptRisks'))) {
      const outcome = await stage.send(value)
      if (isWrong(value, outcome)) harms.push(`after "${fixes}", the ${value} value ${outcome.text}`)
      await stage.settle()
    }
    return harms
  })
}
