import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import type * as Yaml from 'yaml'
import type { StateConfig } from '../../../../actors/vocabulary/statechart.ts'
import type { GroupView, PolicyView } from '../../../core/contract/views.ts'
import { Statechart } from '../../statechart/statechart.tsx'
import { useResource } from '../../data/resource.ts'
import { session } from '../../data/session.ts'
import { useUnsent } from '../../data/unsent.ts'
import { Copyable } from '../../parts/action.tsx'
import { Panel } from '../../parts/panel.tsx'
import { type Drafted, manifestOf, readDraft, yamlOf } from './draft-text.ts'
import { highlightOf, Guarantees, type Playback } from './guarantees.tsx'
import { Trial } from './trial.tsx'

interface DraftProps {
  readonly policy: PolicyView
  readonly groups: readonly GroupView[]
}

/** Typed drafts by source policy. They survive navigation. */
const typed = new Map<string, string>()
let author = session.get()?.name
session.subscribe(() => {
  if (session.get()?.name !== author) typed.clear()
  author = session.get()?.name
})
/** Debounce delay for redrawing the statechart. */
const DEBOUNCE_MS = 300

/** Edits, checks and rehearses a policy next to its statechart. The page applies nothing and only exports YAML. */
export function Draft(props: DraftProps) {
  const [yaml, setYaml] = useState<typeof Yaml | 'failed'>()
  useEffect(() => void import('yaml').then(setYaml, () => setYaml('failed')), [])
  if (yaml === 'failed') return <p role="alert">The editor could not be loaded. Reload the page.</p>
  return yaml === undefined ? <p class="quiet">Loading…</p> : <Editor {...props} yaml={yaml} />
}

function Editor({ policy, groups, yaml }: DraftProps & { readonly yaml: typeof Yaml }) {
  const original = useMemo(() => yamlOf(yaml, manifestOf(policy)), [policy.digest])
  const [text, setText] = useState(typed.get(policy.name) ?? original)
  const [read, setRead] = useState(() => readDraft(yaml, text))
  const [playback, setPlayback] = useState<Playback>()
  useUnsent(text !== original)
  useEffect(() => {
    if (text === original) typed.delete(policy.name)
    else typed.set(policy.name, text)
    const timer = window.setTimeout(() => setRead(readDraft(yaml, text)), DEBOUNCE_MS)
    return () => window.clearTimeout(timer)
  }, [text])
  const { drawn, mistakes } = useDrawable(read, policy)
  const file = `${drawn.name}.yaml`
  const reset = text !== original && (
    <button type="button" onClick={() => setText(original)}>
      Discard changes
    </button>
  )
  return (
    <Statechart chart={drawn.chart} options={drawn.options} {...(playback && highlightOf(playback))}>
      <Panel title="Draft" aside={reset}>
        <div class="draft">
          <textarea
            aria-label="Policy YAML"
            rows={Math.min(18, text.split('\n').length + 1)}
            spellcheck={false}
            value={text}
            onInput={event => setText(event.currentTarget.value)}
          />
          <div aria-live="polite">
            {mistakes.length > 0 && (
              <div class="note">
                The draft has errors. The diagram shows the last valid version.
                <ul>
                  {mistakes.map(mistake => (
                    <li key={mistake}>{mistake}</li>
                  ))}
                </ul>
              </div>
            )}
          </div>
        </div>
      </Panel>
      <Guarantees manifest={text} playback={playback} onPlay={setPlayback} />
      <Trial key={text} manifest={text} name={drawn.name} groups={groups} />
      <Panel title="Export">
        <p>
          <a
            href={`data:application/yaml;charset=utf-8,${encodeURIComponent(text.toWellFormed())}`}
            download={file}
          >
            Download {file}
          </a>
          . The cluster does not change until you apply the file:
        </p>
        <Copyable text={`konor apply -f ${file}`} />
        {!policy.builtIn && (
          <p class="quiet">
            The draft omits the labels and scenarios from the original manifest of {policy.name}.
          </p>
        )}
      </Panel>
    </Statechart>
  )
}

/** Returns the last drawable draft and the errors of the current one. Built-in statecharts come from central. */
function useDrawable(read: Drafted | { readonly mistakes: readonly string[] }, policy: PolicyView) {
  const last = useRef({
    name: manifestOf(policy).metadata.name,
    chart: (policy.machine ?? {}) as StateConfig,
    options: policy.with as Drafted['options'],
  })
  const uses = 'mistakes' in read ? undefined : read.uses
  const base = useResource<PolicyView>(
    uses === undefined ? undefined : `/policies/${encodeURIComponent(uses)}`,
  )
  if ('mistakes' in read) return { drawn: last.current, mistakes: read.mistakes }
  const chart = read.machine ?? (base.data?.builtIn === true ? (base.data.machine as StateConfig) : undefined)
  if (chart !== undefined)
    last.current = { name: read.name, chart, options: { ...base.data?.with, ...read.options } }
  const isUnknown = base.problem?.status === 404 || base.data?.builtIn === false
  return { drawn: last.current, mistakes: isUnknown ? [`uses: built-in policy ${uses} not found`] : [] }
}
