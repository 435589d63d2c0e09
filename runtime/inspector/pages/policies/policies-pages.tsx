import type { StateConfig } from '../../../../actors/vocabulary/chart.ts'
import type { PolicyView } from '../../../control/views.ts'
import type { PoliciesVerdict } from '../../../control/verdict-views.ts'
import { useAll } from '../../app/list.ts'
import { Problem, send } from '../../data/api.ts'
import { useResource } from '../../data/resource.ts'
import { Statechart } from '../../chart/statechart.tsx'
import { useState } from 'preact/hooks'
import { Heading, Loaded, Panel, ProblemNotice } from '../../parts/panel.tsx'
import { LongTable } from '../../parts/table.tsx'
import { JsonView } from '../../parts/json-view.tsx'
import { Status } from '../../parts/status.tsx'
import { plural } from '../../parts/words.ts'

export function PoliciesPage() {
  const policies = useAll<PolicyView>('/policies')
  return (
    <>
      <Heading
        title="Policies"
        aside={
          <a class="step-link" href="/begin/policy" data-now>
            New policy
          </a>
        }
      />
      <Loaded of={policies}>
        {({ items, next }) => (
          <LongTable
            caption="Policies"
            empty="None."
            keyOf={({ name }) => name}
            wordsOf={({ name, uses }) => `${name} ${uses}`}
            isAll={next === null}
            rows={items}
            columns={[
              {
                title: 'Policy',
                cell: ({ name }) => <a href={`/policies/${encodeURIComponent(name)}`}>{name}</a>,
              },
              { title: 'Decides by', cell: ({ uses }) => uses },
              { title: 'Declared', cell: ({ builtIn }) => (builtIn ? 'comes with the product' : 'here') },
            ]}
          />
        )}
      </Loaded>
    </>
  )
}

export function PolicyPage({ name }: { readonly name: string }) {
  const policy = useResource<PolicyView>(`/policies/${encodeURIComponent(name)}`)
  return (
    <>
      <Heading title={name} kind="policy" />
      <Loaded of={policy}>
        {found => (
          <>
            {found.bounded !== undefined && <p>This policy is not proved: {found.bounded}.</p>}
            {found.unverified !== undefined && <p>This policy is used without proof: {found.unverified}</p>}
            <Panel title="Chart">
              {found.machine === null ? (
                <p class="quiet">None.</p>
              ) : (
                <Statechart chart={found.machine as unknown as StateConfig} />
              )}
            </Panel>
            <Panel title="Options">
              <JsonView value={found.with} />
            </Panel>
            <Verification policy={found} />
          </>
        )}
      </Loaded>
    </>
  )
}

/** Whether it keeps its promises, played through again on request: that takes central a moment. */
function Verification({ policy }: { readonly policy: PolicyView }) {
  const [found, setFound] = useState<PoliciesVerdict>()
  const [problem, setProblem] = useState<Problem>()
  const [isUnderWay, setUnderWay] = useState(false)
  const verify = async (): Promise<void> => {
    setUnderWay(true)
    setProblem(undefined)
    try {
      setFound(await send<PoliciesVerdict>('POST', '/policies/check', { body: manifestOf(policy) }))
    } catch (thrown) {
      setFound(undefined)
      setProblem(thrown instanceof Problem ? thrown : new Problem(0, { title: String(thrown) }))
    }
    setUnderWay(false)
  }
  return (
    <Panel
      title="Promises"
      aside={
        <button type="button" onClick={verify} disabled={isUnderWay}>
          {isUnderWay ? 'playing it through …' : 'Verify'}
        </button>
      }
    >
      {problem !== undefined && <ProblemNotice problem={problem} />}
      {found === undefined ? (
        <p class="quiet">
          Every order of facts, deadlines and decisions is played through, with a few nodes.
        </p>
      ) : (
        <Verdict found={found} />
      )}
    </Panel>
  )
}

function Verdict({ found: { verdict, promises, policies } }: { readonly found: PoliciesVerdict }) {
  const moments = policies.reduce((sum, one) => sum + one.moments, 0)
  return (
    <>
      <p role="status">
        <Status is={verdict} /> {VERDICTS[verdict](plural(moments, 'moment'))} {policies[0]?.bounded}
      </p>
      {policies[0]?.warnings?.map(({ message, story }) => (
        <div key={message}>
          Warning: {message}
          {story !== undefined && <Story lines={story} />}
        </div>
      ))}
      <ul class="plain">
        {promises.map(({ name, means = name, verdict: kept, counterExample }) => (
          <li key={name}>
            <Status is={kept} /> {means}
            {counterExample !== undefined && <Story lines={counterExample} />}
          </li>
        ))}
      </ul>
    </>
  )
}

/** The shortest way to where a promise breaks; its last line is what is wrong there. */
function Story({ lines }: { readonly lines: readonly string[] }) {
  return (
    <ol aria-label="how it breaks">
      {lines.map((line, at) => (
        // The same may happen twice in a story.
        <li key={at}>{at === lines.length - 1 ? <strong>{line}</strong> : line}</li>
      ))}
    </ol>
  )
}

const VERDICTS: Readonly<Record<PoliciesVerdict['verdict'], (moments: string) => string>> = {
  proved: moments => `It keeps all of them, in all ${moments} that it can come to.`,
  refuted: () => 'It breaks a promise: below is the shortest story in which that happens.',
  bounded: () => 'It is not proved:',
}

/** What would declare it; a policy that comes with the product has a name that nobody can declare. */
function manifestOf({ name, uses, with: options, machine, builtIn }: PolicyView) {
  const spec = uses === 'machine' ? { machine, with: options } : { uses, with: options }
  const metadata = { name: builtIn ? `${name}-as-it-comes` : name }
  return { apiVersion: 'konorkestra/v1', kind: 'Policy', metadata, spec }
}
