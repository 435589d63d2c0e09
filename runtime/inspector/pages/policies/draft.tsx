import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { isPreset } from '../../../../actors/domain/policy-presets.ts'
import type { StateConfig } from '../../../../actors/domain/statechart.ts'
import { yamlText } from '../../../lib/text/yaml-text.ts'
import type { GroupView, PolicyView } from '../../../core/contract/views.ts'
import { Statechart } from '../../statechart/statechart.tsx'
import { useResource } from '../../data/resource.ts'
import { Copyable } from '../../parts/action.tsx'
import { Panel } from '../../parts/panel.tsx'
import { type ParsedDraft, manifestOf, readDraft } from './draft-text.ts'
import { highlightOf, Guarantees, type Playback } from './guarantees.tsx'
import { useReview } from '../setup/resource-form.tsx'
import { type Edit, useEdit } from '../setup/use-edit.tsx'
import { editEffect, ManagedBy, policyHref } from './edit-policy.tsx'
import { PolicyRehearsal } from './policy-rehearsal.tsx'

interface DraftProps {
  readonly policy: PolicyView
  readonly groups: readonly GroupView[]
}

/** Debounce delay for redrawing the statechart. */
const DEBOUNCE_MS = 300
/** A list or map is written on one line if its JSON is at most this long. */
const ONE_LINE_MAX = 48

/** Edits, checks, rehearses and applies a policy next to its statechart. */
export function Draft({ policy, groups }: DraftProps) {
  const original = useMemo(() => yamlText(manifestOf(policy), ONE_LINE_MAX), [policy.specDigest])
  const edit = useEdit<{ text: string }>(`draft/${policy.name}`, {
    document: manifestOf(policy),
    specDigest: policy.specDigest,
  })
  const { text = original } = edit.changed
  const setText = (next: string): void => (next === original ? edit.discard() : edit.change({ text: next }))
  const [read, setRead] = useState(() => readDraft(text))
  const [playback, setPlayback] = useState<Playback>()
  useEffect(() => {
    const timer = window.setTimeout(() => setRead(readDraft(text)), DEBOUNCE_MS)
    return () => window.clearTimeout(timer)
  }, [text])
  const { drawn, errors } = useLastValidDraft(read, policy)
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
            {errors.length > 0 && (
              <div class="note">
                The draft has errors. The diagram shows the last valid version.
                <ul>
                  {errors.map(error => (
                    <li key={error}>{error}</li>
                  ))}
                </ul>
              </div>
            )}
          </div>
        </div>
      </Panel>
      <Guarantees manifest={text} playback={playback} onPlay={setPlayback} />
      <PolicyRehearsal key={text} manifest={text} name={drawn.name} groups={groups} />
      <ApplyDraft {...{ policy, text, edit }} />
      <Panel title="Export">
        <p>
          <a
            href={`data:application/yaml;charset=utf-8,${encodeURIComponent(text.toWellFormed())}`}
            download={file}
          >
            Download {file}
          </a>
          . You can commit the file to Git, or apply it:
        </p>
        <Copyable text={`konor apply -f ${file}`} />
      </Panel>
    </Statechart>
  )
}

interface ApplyDraftProps {
  readonly policy: PolicyView
  readonly text: string
  readonly edit: Edit<{ text: string }>
}

/** A draft replaces the policy that it started from. Under another name, it creates a policy. */
function ApplyDraft({ policy, text, edit }: ApplyDraftProps) {
  // The diagram's copy of the draft is debounced, so it may have an older name than the text.
  const read = useMemo(() => readDraft(text), [text])
  const { name, document } = 'errors' in read ? { name: policy.name, document: edit.base.document } : read
  const isNew = policy.builtIn || name !== policy.name
  const { form, review } = useReview(
    {
      document,
      yaml: text,
      base: isNew ? undefined : edit.base,
      href: policyHref(name),
      missingInput: 'errors' in read ? 'the draft has errors' : undefined,
      effect: isNew
        ? `This creates the policy ${name}. It has no effect until a group uses it.`
        : editEffect(name),
      done: edit.discard,
    },
    !isNew && edit.conflict,
  )
  return (
    <Panel title="Apply the draft">
      {isNew || policy.source === undefined ? form : <ManagedBy source={policy.source} />}
      {review}
    </Panel>
  )
}

/** Returns the last drawable draft and the errors of the current one. Built-in statecharts come from central. */
function useLastValidDraft(read: ParsedDraft | { readonly errors: readonly string[] }, policy: PolicyView) {
  const last = useRef({
    name: manifestOf(policy).metadata.name,
    chart: (policy.machine ?? {}) as StateConfig,
    options: policy.with as ParsedDraft['options'],
  })
  const uses = 'errors' in read ? undefined : read.uses
  const base = useResource<PolicyView>(uses === undefined ? undefined : policyHref(uses))
  if ('errors' in read) return { drawn: last.current, errors: read.errors }
  const chart = read.machine ?? (base.data?.builtIn === true ? (base.data.machine as StateConfig) : undefined)
  if (chart !== undefined)
    last.current = { name: read.name, chart, options: { ...base.data?.with, ...read.options } }
  // `uses` names a preset even if a stored Policy has that name.
  const isUnknown = base.problem?.status === 404 || (base.data?.builtIn === false && !isPreset(uses))
  return { drawn: last.current, errors: isUnknown ? [`uses: built-in policy ${uses} not found`] : [] }
}
