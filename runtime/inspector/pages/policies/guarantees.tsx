import { useEffect, useState } from 'preact/hooks'
import type { PoliciesVerdict, StateSketch, SketchNodeStatus } from '../../../core/contract/verdict-views.ts'
import { StepList, Stepper } from '../../statechart/stepper.tsx'
import { type Problem, problemOf, send } from '../../data/api.ts'
import { Panel, ProblemNotice } from '../../parts/panel.tsx'
import { Status } from '../../parts/status.tsx'
import { plural } from '../../parts/format-text.ts'

/** A result of the policy check: a guarantee, a warning or a scenario, with its trace if it has one. */
interface Finding {
  readonly is: string
  readonly text: string
  readonly story?: readonly string[] | undefined
  readonly scenes?: readonly StateSketch[] | undefined
}

/** The trace that is playing on the statechart, and its current step. */
export interface Playback {
  readonly finding: Finding
  readonly at: number
}

/** The last lines of a trace describe the violation and do not change the state. */
function sceneAt({ scenes = [] }: Finding, at: number): StateSketch | undefined {
  return scenes[Math.min(at, scenes.length - 1)]
}

/** Returns the states to highlight for the current step. */
export function highlightOf({ finding, at }: Playback) {
  return {
    highlighted: sceneAt(finding, at)?.states,
    highlightedBefore: sceneAt(finding, at - 1)?.states,
    follows: true,
  }
}

interface GuaranteesProps {
  /** YAML or JSON. Results for a different text are not shown. */
  readonly manifest: string
  readonly playback: Playback | undefined
  readonly onPlay: (playback: Playback | undefined) => void
}

interface Checked {
  readonly manifest: string
  readonly found?: PoliciesVerdict
  readonly problem?: Problem
}

/** Checks a policy against its guarantees. It runs only on request, because the check takes central some time. */
export function Guarantees({ manifest, playback, onPlay }: GuaranteesProps) {
  const [checked, setChecked] = useState<Checked>()
  const { found, problem } =
    checked?.manifest === manifest ? checked : { found: undefined, problem: undefined }
  const isInProgress = checked?.manifest === manifest && found === undefined && problem === undefined
  const check = async (): Promise<void> => {
    if (isInProgress) return
    setChecked({ manifest })
    const answer = await send<PoliciesVerdict>('POST', '/policies/check', { yaml: manifest }).then(
      verdict => ({ found: verdict }),
      (thrown: unknown) => ({ problem: problemOf(thrown) }),
    )
    setChecked(now => (now?.manifest === manifest ? { manifest, ...answer } : now))
  }
  const findings = found === undefined ? [] : findingsOf(found)
  useEffect(() => {
    const finding = findings.find(
      ({ is, story: trace }) => trace !== undefined && (is === 'refuted' || is === 'failed'),
    )
    onPlay(finding && { finding, at: 0 })
  }, [found])
  const button = (
    <button type="button" onClick={check} aria-disabled={isInProgress}>
      {isInProgress ? 'Checking…' : 'Check'}
    </button>
  )
  return (
    <Panel title="Guarantees" aside={button}>
      {problem !== undefined && <ProblemNotice problem={problem} />}
      {found === undefined ? (
        <p class="quiet">
          The policy check explores every ordering of node events, timeouts and user actions in a small group.
        </p>
      ) : (
        <p role="status">{summaryOf(found)}</p>
      )}
      <ul class="findings">
        {findings.map((finding, index) => (
          <li key={index}>
            <Status is={finding.is} {...(finding.is === 'passed' && { tone: 'good' })} /> {finding.text}
            {playback?.finding.text === finding.text ? (
              <TraceSteps playback={playback} onPlay={onPlay} />
            ) : (
              finding.story && (
                <button type="button" onClick={() => onPlay({ finding, at: 0 })}>
                  Show the steps
                </button>
              )
            )}
          </li>
        ))}
      </ul>
    </Panel>
  )
}

const ORDER = ['refuted', 'failed', 'warning', 'bounded', 'passed', 'proved']

/** Returns the findings, most severe first. */
function findingsOf({ promises, policies: [policy] }: PoliciesVerdict): readonly Finding[] {
  return [
    ...promises.map(({ name, means = name, verdict, counterExample, scenes }) => ({
      is: verdict,
      text: means,
      story: counterExample,
      scenes,
    })),
    ...(policy?.warnings ?? []).map(({ message, story: trace, scenes }) => ({
      is: 'warning',
      text: message,
      story: trace,
      scenes,
    })),
    ...(policy?.scenarios ?? []).map(({ name, passed, problem, story: trace, scenes }) => ({
      is: passed ? 'passed' : 'failed',
      text: `scenario: ${name}`,
      story: problem === undefined ? trace : [...trace, problem],
      scenes,
    })),
  ].sort((a, b) => ORDER.indexOf(a.is) - ORDER.indexOf(b.is))
}

function summaryOf({ verdict, promises, policies: [policy] }: PoliciesVerdict): string {
  const broken = promises.filter(promise => promise.verdict === 'refuted').length
  const failed = policy?.scenarios?.filter(({ passed }) => !passed).length ?? 0
  const proof = {
    proved: `The policy meets every guarantee in all ${plural(policy?.moments ?? 0, 'reachable state')}.`,
    refuted: `The policy violates ${plural(broken, 'guarantee')}. The diagram plays the shortest counterexample.`,
    bounded: `The policy check is incomplete: ${policy?.bounded}.`,
  }[verdict]
  return failed === 0 ? proof : `${proof} ${plural(failed, 'scenario')} failed.`
}

const TONES = {
  waiting: 'quiet',
  offered: 'busy',
  staged: 'busy',
  applied: 'good',
  rejected: 'bad',
  offline: 'bad',
} as const satisfies Record<SketchNodeStatus, string>

function TraceSteps({
  playback: { finding, at },
  onPlay,
}: { readonly playback: Playback } & Pick<GuaranteesProps, 'onPlay'>) {
  const { story: trace = [] } = finding
  const scene = sceneAt(finding, at)
  if (scene === undefined) return <p>{trace.join('; ')}</p>
  const onStep = (next: number): void => onPlay({ finding, at: next })
  return (
    <>
      <Stepper noun="step" count={trace.length} at={at} onStep={onStep} />
      <StepList label="Steps" lines={trace} at={at} onStep={onStep} />
      <ul class="scene-nodes" aria-label="Nodes at this step">
        {scene.nodes.map(({ node, is }) => (
          <li key={node}>
            {node} <Status is={is} tone={TONES[is]} />
          </li>
        ))}
      </ul>
    </>
  )
}
