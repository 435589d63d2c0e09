import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import type { ComparedKey, PromotionView } from '../../../core/contract/promotion-views.ts'
import type { RequestView } from '../../../core/contract/request-views.ts'
import type { GroupView, JobView } from '../../../core/contract/views.ts'
import { navigate } from '../../app/route.ts'
import { type Problem, problemOf, send } from '../../data/api.ts'
import { createStore } from '../../data/store.ts'
import { Action } from '../../parts/action.tsx'
import { EntryChanges } from '../../parts/diff.tsx'
import { Evidence } from '../../parts/evidence.tsx'
import { WithWarnings } from '../../parts/findings.tsx'
import { namesText, plural } from '../../parts/format-text.ts'
import { Panel, ProblemNotice } from '../../parts/panel.tsx'
import { layersOf, useAffectedGroups } from '../groups/affected-groups.ts'
import { Select } from '../../parts/inputs.tsx'
import { JumpChoice, jumpSearch, jumpsNamedIn } from '../../parts/jump-choice.tsx'

/** The dialog shows the equivalent command only up to this many keys. */
const COMMAND_KEYS_MAX = 10
const AUTOMATIC = 'automatic'

interface PromotionProps {
  readonly groups: readonly GroupView[]
  readonly rows: readonly ComparedKey[]
  readonly selected: ReadonlySet<string>
  readonly select: (keys: ReadonlySet<string>) => void
}

/** A column of the comparison. */
interface Side {
  readonly at: number
  readonly sets: readonly string[]
}

/** Keys that one promotion copies. `to` is undefined if the target group has no ConfigSet of its own. */
interface Pair {
  readonly from: string
  readonly to: string | undefined
  readonly keys: string[]
}

/** Promotes the selected keys from one column to another. Each pair of paths is a separate promotion. */
export function Promotion({ groups, rows, selected, select }: PromotionProps) {
  const names = groups.map(({ name }) => name)
  const [from, setFrom] = useState(names[0] ?? '')
  const [wantedTo, setTo] = useState('')
  const [wantedPath, setPath] = useState(AUTOMATIC)
  const [message, setMessage] = useState('')
  const others = names.filter(name => name !== from)
  const to = others.includes(wantedTo) ? wantedTo : (names[names.indexOf(from) + 1] ?? others.at(-1) ?? '')
  const sideOf = (name: string) => ({
    at: names.indexOf(name),
    sets: groups[names.indexOf(name)]?.sets ?? [],
  })
  const [source, target] = [sideOf(from), sideOf(to)]
  const path = target.sets.find(one => one === wantedPath)
  const differing = rows.filter(row => isPromotable(row, source, target))
  const chosen = differing.filter(({ key }) => selected.has(key))
  const skipped = selected.size - chosen.length
  return (
    <Panel title="Promotion">
      <div class="fields">
        <Select label="From" value={from} choices={names} choose={setFrom} />
        <Select label="To" value={to} choices={others} choose={setTo} />
        <Select
          label="Target ConfigSet"
          value={path ?? AUTOMATIC}
          choices={[AUTOMATIC, ...target.sets]}
          choose={setPath}
        />
        <label>
          Message{' '}
          <input value={message} maxLength={200} onInput={event => setMessage(event.currentTarget.value)} />
        </label>
      </div>
      <div class="fields">
        <button type="button" onClick={() => select(new Set(differing.map(({ key }) => key)))}>
          Select {plural(differing.length, 'differing key')}
        </button>
        <button type="button" onClick={() => select(new Set())}>
          Clear selection
        </button>
        <span class="quiet" role="status">
          {plural(selected.size, 'key')} selected
          {skipped > 0 && `. Skipped because ${from} has no different value: ${skipped.toLocaleString()}`}
        </span>
      </div>
      {pairsOf(chosen, source, target, path).map(pair => (
        <div class="actions" key={`${pair.from} ${pair.to}`}>
          <Promote pair={pair} group={to} message={message} />
          <span>
            {namesText(pair.keys)}: <code>{pair.from}</code> → <code>{pair.to ?? to}</code>
          </span>
        </div>
      ))}
    </Panel>
  )
}

function Promote({
  pair,
  group,
  message,
}: {
  readonly pair: Pair
  readonly group: string
  readonly message: string
}) {
  const { from, to, keys } = pair
  const isShown = useMemo(() => createStore(false), [])
  // Central refuses the promotion if it no longer matches the preview that the user confirmed.
  const digest = useRef<string | undefined>(undefined)
  const allowed = useRef<readonly string[]>([])
  const isPlain = keys.length <= COMMAND_KEYS_MAX && keys.every(key => /^\w[\w./-]*$/.test(key))
  return (
    <Action
      verb="promote"
      object={`${plural(keys.length, 'key')} to ${to ?? group}`}
      command={isPlain ? `konor config promote ${from} ${to} ${keys.join(' ')}` : undefined}
      disabledReason={to === undefined ? `${group} has no ConfigSet of its own` : undefined}
      isShown={isShown}
      effect={
        <Preview
          pair={pair}
          onLoad={(preview, allowJump = []) => {
            allowed.current = allowJump
            digest.current = preview?.digest
            isShown.set(preview !== undefined)
          }}
        />
      }
      act={async () => {
        const body = { ...pair, digest: digest.current }
        const made = await send<JobView | RequestView>('POST', `/promotions${jumpSearch(allowed.current)}`, {
          body,
          message,
        })
        navigate(`/${'approvals' in made ? 'requests' : 'jobs'}/${made.id}`)
      }}
    />
  )
}

interface PreviewProps {
  readonly pair: Pair
  /** Called with undefined when the dialog closes. */
  readonly onLoad: (preview: PromotionView | undefined, allowJump?: readonly string[]) => void
}

function Preview({ pair, onLoad }: PreviewProps) {
  const [preview, setPreview] = useState<PromotionView>()
  const [problem, setProblem] = useState<Problem>()
  const [allowJump, setAllowJump] = useState<readonly string[]>([])
  const reach = useAffectedGroups(group => layersOf(group).includes(pair.to ?? ''))
  useEffect(() => {
    const closed = new AbortController()
    send<PromotionView>('POST', `/promotions/preview${jumpSearch(allowJump)}`, {
      body: pair,
      signal: closed.signal,
    }).then(
      found => {
        setPreview(found)
        setProblem(undefined)
        onLoad(found, allowJump)
      },
      (thrown: unknown) => setProblem(problemOf(thrown)),
    )
    return () => {
      closed.abort()
      onLoad(undefined)
    }
  }, [pair, allowJump])
  const refused = jumpsNamedIn(problem ? [problem.message] : [], [pair.to ?? '', ...pair.keys])
  const choice = refused.length + allowJump.length > 0 && (
    <JumpChoice
      isAllowed={allowJump.length > 0}
      setAllowed={isAllowed => setAllowJump(isAllowed ? refused : [])}
    />
  )
  if (problem !== undefined)
    return (
      <>
        {choice}
        <ProblemNotice problem={problem} />
      </>
    )
  if (preview === undefined) return <p class="quiet">Loading…</p>
  const { to, changes, evidence, needsRequest } = preview
  return (
    <>
      {choice}
      {needsRequest && <p>{to} requires approval, so this creates a change request.</p>}
      <p>{reach.text}</p>
      <WithWarnings of={preview}>
        <Evidence evidence={evidence} />
        <EntryChanges changes={changes} />
      </WithWarnings>
    </>
  )
}

/** Whether the source has a value for this key that the target lacks. */
function isPromotable({ values }: ComparedKey, source: Side, target: Side): boolean {
  const value = values[source.at]
  return value !== null && value?.match !== values[target.at]?.match
}

/**
 * Groups keys by their source and target paths. A key is written to the `chosen` path, or else where the target sets it
 * now. A new key goes to the target's counterpart of the source path. A path that both groups use is never the default.
 */
function pairsOf(rows: readonly ComparedKey[], source: Side, target: Side, chosen?: string): readonly Pair[] {
  const exclusiveSets = (one: Side, other: Side) => one.sets.filter(path => !other.sets.includes(path))
  const [sourceOwn, targetOwn] = [exclusiveSets(source, target), exclusiveSets(target, source)]
  const pairs = new Map<string, Pair>()
  for (const { key, values } of rows.filter(row => isPromotable(row, source, target))) {
    const from = values[source.at]?.from ?? ''
    const current = targetOwn.find(path => path === values[target.at]?.from)
    const to = chosen ?? current ?? targetOwn[sourceOwn.indexOf(from)] ?? targetOwn.at(-1)
    const pair = pairs.get(`${from} ${to}`) ?? { from, to, keys: [] }
    pair.keys.push(key)
    pairs.set(`${from} ${to}`, pair)
  }
  return [...pairs.values()]
}
