import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { MESSAGE_LENGTH_MAX } from '../../../core/contract/change-message.ts'
import { flagStatus } from '../../../core/contract/flag-status.ts'
import type { JobView } from '../../../core/contract/views.ts'
import { openPage } from '../../app/route.ts'
import { createStore, type Store, useStore } from '../../data/store.ts'
import { useStoredDraft } from '../../data/stored-drafts.ts'
import { Action } from '../../parts/action.tsx'
import { keyHref } from '../../parts/format-text.ts'
import { Loaded } from '../../parts/panel.tsx'
import { type JobWrite, Preview, sendWrite } from '../../parts/previewed-action.tsx'
import { type Draft, draftName, partOf, withoutSecrets } from './edits.ts'
import { useSchema, secretsOf } from './secrets.ts'
import { type SetPage, useSetPage } from './set-page.ts'
import { turnedOff } from './turned-off.ts'
import { parseTypedText } from './typed-value.ts'
import { URGENT_EFFECT } from './review.tsx'

interface TurnOffFlagProps {
  readonly path: string
  readonly name: string
  readonly isHidden?: boolean
}

interface DialogProps extends TurnOffFlagProps {
  /** Holds the function that sends the previewed change. */
  readonly submit: { current: (() => Promise<void>) | undefined }
  readonly isReady: Store<boolean>
}

/** The kill switch: an urgent change of one stored flag. It sends none of the user's unsent edits. */
export function TurnOffFlag({ path, name, isHidden = false }: TurnOffFlagProps) {
  const submit = useRef<() => Promise<void>>(undefined)
  const [isReady] = useState(() => createStore(false))
  return (
    <Action
      verb="turn off"
      object={`${name} in ${path}`}
      label="Turn off now"
      isDestructive
      isHidden={isHidden}
      isShown={isReady}
      effect={<Dialog {...{ path, name, submit, isReady }} />}
      act={async () => submit.current?.()}
    />
  )
}

function Dialog(props: DialogProps) {
  const head = useSetPage(props.path)
  const version = head.data && sourceVersion(head.data, props.name)
  const earlier = useSetPage(version === undefined ? undefined : props.path, version)
  const [reason, setReason] = useState('')
  return (
    <>
      <label class="why">
        Reason{' '}
        <input
          autofocus
          required
          value={reason}
          maxLength={MESSAGE_LENGTH_MAX}
          placeholder="required, shown in the history"
          onInput={event => setReason(event.currentTarget.value)}
        />
      </label>
      <p>{URGENT_EFFECT}</p>
      <Loaded of={version === undefined ? head : earlier}>
        {source => head.data && <Effect {...props} set={head.data} source={source} message={reason.trim()} />}
      </Loaded>
    </>
  )
}

/**
 * Returns the version with the flag's variants, unless that is the head. It is no base version: an urgent edit delivers
 * only its own key, so groups may disagree about the others.
 */
function sourceVersion({ version, items, startsFrom = [] }: SetPage, name: string): number | undefined {
  const isDeclared = turnedOff(items.find(({ key }) => key === name)?.value) !== undefined
  if (isDeclared && startsFrom.length > 1) return undefined
  return startsFrom.find(one => one.version !== version)?.version
}

interface EffectProps extends DialogProps {
  readonly set: SetPage
  /** The version that has the flag's variants. */
  readonly source: SetPage
  readonly message: string
}

function Effect({ path, name, set, source, message, submit, isReady }: EffectProps) {
  const isSecret = secretsOf(set, useSchema(set))
  const [draft, keep] = useStoredDraft<Draft>(draftName(path))
  const off = turnedOff(source.items.find(({ key }) => key === name)?.value)
  const write: JobWrite = {
    method: 'PATCH',
    path: `/config${path}/`,
    query: { urgent: 'true' },
    body: { set: { [name]: off }, remove: [] },
    ifMatch: String(set.version),
  }
  const [isShown] = useState(() => createStore(false))
  const canConfirm = useStore(isShown) && message !== ''
  useLayoutEffect(() => {
    isReady.set(canConfirm)
    return () => isReady.set(false)
  }, [canConfirm])
  submit.current = async () => {
    const { id } = await sendWrite<JobView>({ ...write, message })
    // If the user had also flipped the switch, that edit is now applied.
    const text = draft?.edits[name]
    const read = text && parseTypedText(text)
    if (draft && read && 'value' in read && flagStatus(read.value).status === 'off') {
      const rest = { ...partOf(draft, key => key !== name), dropped: draft.dropped }
      keep(rest, withoutSecrets(rest, isSecret))
    }
    openPage(`/jobs/${id}`)
  }
  const otherWay = (
    <p>
      To make another change or to request approval, <a href={keyHref(path, name)}>edit the flag</a>.
    </p>
  )
  if (off === undefined)
    return <div class="note warn">This flag has no variant with the value false. {otherWay}</div>
  return <Preview key={JSON.stringify(write)} {...{ write, isSecret, isShown }} fallback={otherWay} />
}
