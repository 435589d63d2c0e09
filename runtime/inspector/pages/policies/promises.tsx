import { useEffect, useState } from 'preact/hooks'
import type { PoliciesVerdict, Scene, SceneStanding } from '../../../core/contract/verdict-views.ts'
import { StepList, Stepper } from '../../statechart/stepper.tsx'
import { type Problem, problemOf, send } from '../../data/api.ts'
import { Panel, ProblemNotice } from '../../parts/panel.tsx'
import { Status } from '../../parts/status.tsx'
import { plural } from '../../parts/words.ts'

/** What the check found: a promise, a warning or a scenario, with its story where it has one. */
interface Finding {
  readonly is: string
  readonly text: string
  readonly story?: readonly string[] | undefined
  readonly scenes?: readonly Scene[] | undefined
}

/** The story that is played on the drawing, and the line that it has come to. */
export interface Told {
  readonly finding: Finding
  readonly at: number
}

/** The last lines of a story say what is wrong, and leave things as they stand. */
function sceneAt({ scenes = [] }: Finding, at: number): Scene | undefined {
  return scenes[Math.min(at, scenes.length - 1)]
}

/** What a story lights on the drawing. */
export function lightOf({ finding, at }: Told) {
  return { lit: sceneAt(finding, at)?.states, litBefore: sceneAt(finding, at - 1)?.states, follows: true }
}

interface PromisesProps {
  /** YAML or JSON. What was found of another text is not shown. */
  readonly manifest: string
  readonly told: Told | undefined
  readonly onTell: (told: Told | undefined) => void
}

interface Checked {
  readonly manifest: string
  readonly found?: PoliciesVerdict
  readonly problem?: Problem
}

/** Whether a policy keeps its promises, played through on request: that takes central a moment. */
export function Promises({ manifest, told, onTell }: PromisesProps) {
  const [checked, setChecked] = useState<Checked>()
  const { found, problem } =
    checked?.manifest === manifest ? checked : { found: undefined, problem: undefined }
  const isUnderWay = checked?.manifest === manifest && found === undefined && problem === undefined
  const check = async (): Promise<void> => {
    if (isUnderWay) return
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
      ({ is, story }) => story !== undefined && (is === 'refuted' || is === 'failed'),
    )
    onTell(finding && { finding, at: 0 })
  }, [found])
  const button = (
    <button type="button" onClick={check} aria-disabled={isUnderWay}>
      {isUnderWay ? 'Checking…' : 'Check'}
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
            {told?.finding.text === finding.text ? (
              <Story told={told} onTell={onTell} />
            ) : (
              finding.story && (
                <button type="button" onClick={() => onTell({ finding, at: 0 })}>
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

/** The worst first. */
function findingsOf({ promises, policies: [policy] }: PoliciesVerdict): readonly Finding[] {
  return [
    ...promises.map(({ name, means = name, verdict, counterExample, scenes }) => ({
      is: verdict,
      text: means,
      story: counterExample,
      scenes,
    })),
    ...(policy?.warnings ?? []).map(({ message, story, scenes }) => ({
      is: 'warning',
      text: message,
      story,
      scenes,
    })),
    ...(policy?.scenarios ?? []).map(({ name, passed, problem, story, scenes }) => ({
      is: passed ? 'passed' : 'failed',
      text: `scenario: ${name}`,
      story: problem === undefined ? story : [...story, problem],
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
} as const satisfies Record<SceneStanding, string>

function Story({ told: { finding, at }, onTell }: { readonly told: Told } & Pick<PromisesProps, 'onTell'>) {
  const { story = [] } = finding
  const scene = sceneAt(finding, at)
  if (scene === undefined) return <p>{story.join('; ')}</p>
  const onStep = (next: number): void => onTell({ finding, at: next })
  return (
    <>
      <Stepper noun="step" count={story.length} at={at} onStep={onStep} />
      <StepList label="Steps" lines={story} at={at} onStep={onStep} />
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
