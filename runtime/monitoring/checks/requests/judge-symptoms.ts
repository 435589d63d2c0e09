// Applies `onSlow` and `onStoppedWork`. Under `warn`, a symptom is no finding, so it never lengthens a bake.

import type { PolicyOptions } from '../../../../actors/domain/policy-options.ts'
import type { RequestComparison } from '../../../../actors/domain/request-counts.ts'
import type { NodeRequests } from '../../../../actors/domain/request-reports.ts'
import { type RequestWarnings, warningsIn } from '../../../../policies/vocabulary/request-record.ts'
import type { ProcessFinding } from './judge-process.ts'
import { latestMedians, slownessOf } from './slow-answers.ts'
import { stoppedWorkOf } from './stopped-work.ts'
import type { Symptom } from './symptom.ts'

export interface SymptomOptions {
  readonly bakeMs: number
  readonly progressTimeoutMs?: number | undefined
  readonly onSlow?: PolicyOptions['onSlow']
  readonly onStoppedWork?: PolicyOptions['onStoppedWork']
}

type Pools = Readonly<Record<'wave' | 'earlier' | 'unchanged', readonly NodeRequests[]>>

interface SymptomVerdict {
  readonly findings: readonly ProcessFinding[]
  readonly warnings: RequestWarnings
  readonly latest: Pick<RequestComparison, 'medianMs'>
}

export function judgeSymptoms({ wave, earlier, unchanged }: Pools, options: SymptomOptions): SymptomVerdict {
  const warmUpMs = options.bakeMs + (options.progressTimeoutMs ?? Infinity)
  const slowIn = (changed: readonly NodeRequests[]) =>
    [
      ...new Set(
        changed.flatMap(({ processes }) => processes.flatMap(one => (one.durations ? one.process : []))),
      ),
    ]
      .sort()
      .flatMap(name => {
        const symptom = slownessOf(name, changed, unchanged, warmUpMs)
        return symptom ? { ...symptom, process: name } : []
      })
  const asEarlier = (one: Symptom): Symptom => ({ ...one, text: `in an earlier wave, ${one.text}` })
  const ofWave = slowIn(wave)
  const slow = outcomeOf([...ofWave, ...slowIn(earlier).map(asEarlier)], options.onSlow)
  const stopped = outcomeOf(
    [
      ...stoppedWorkOf({ changed: wave, unchanged, peers: earlier }),
      ...stoppedWorkOf({ changed: earlier, unchanged, peers: wave }).map(asEarlier),
    ],
    options.onStoppedWork,
  )
  return {
    findings: [...slow.findings, ...stopped.findings],
    warnings: warningsIn({ slowWarning: slow.warning, workWarning: stopped.warning }),
    // A busier process would hide the slow one.
    latest: latestMedians(wave, unchanged, ofWave[0]?.process),
  }
}

function outcomeOf(symptoms: readonly Symptom[], option: SymptomOptions['onSlow']) {
  const stops = (one: Symptom): boolean => option === 'rollback' && one.mayStop
  return {
    findings: symptoms.filter(stops).map(({ text, isProven, isEasing, process }): ProcessFinding => ({
      verdict: isProven && !isEasing ? 'failed' : 'inconclusive',
      text: isEasing ? `${text}. It is improving, so the bake continues` : text,
      ...(process !== undefined && { place: { process } }),
    })),
    warning: symptoms.find(one => one.isProven && !stops(one))?.text,
  }
}
