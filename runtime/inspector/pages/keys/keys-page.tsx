import { useState } from 'preact/hooks'
import type { ApiKeyView, NewApiKey } from '../../../core/contract/access-views.ts'
import { accessText } from '../../../core/contract/key-text.ts'
import type { DocumentView } from '../../../core/contract/views.ts'
import { useAll } from '../../app/list.ts'
import { send } from '../../data/api.ts'
import { session, usePermissionBlocker } from '../../data/session.ts'
import { useStore } from '../../data/store.ts'
import { useUnsavedInput } from '../../data/unsaved-input.ts'
import { Action, LiveOnly } from '../../parts/action.tsx'
import {
  SECRET_PLACEHOLDER,
  Field,
  Form,
  SecretText,
  useOneTimeSecret,
  splitList,
} from '../../parts/form.tsx'
import { Heading, Loaded, Panel, FocusedHeading } from '../../parts/panel.tsx'
import { Status } from '../../parts/status.tsx'
import { LongTable } from '../../parts/table.tsx'
import { Age } from '../../parts/time.tsx'
import { namesText } from '../../parts/format-text.ts'

const LIFETIMES = [
  ['24h', '1 day'],
  ['30d', '30 days'],
  ['90d', '90 days'],
  ['365d', '1 year'],
  ['', 'never'],
] as const

const EMPTY = { name: '', teams: '', may: 'change', expires: '90d' }

/** Lists, creates and revokes API keys. */
export function KeysPage() {
  const denied = usePermissionBlocker('key/new')
  return (
    <>
      <Heading title="API keys" />
      <p class="lead-in">
        Create a separate key for each user and pipeline, so that the audit log shows who made each change.
      </p>
      <NewKey denied={denied} />
      <Panel title="All keys">
        <LiveOnly what="API keys">
          <Keys denied={denied} />
        </LiveOnly>
      </Panel>
    </>
  )
}

function NewKey({ denied }: { readonly denied: string | undefined }) {
  const [typed, setTyped] = useState(EMPTY)
  const field = (name: keyof typeof typed) => ({
    value: typed[name],
    set: (value: string) => setTyped({ ...typed, [name]: value }),
  })
  const [made, setMade] = useOneTimeSecret<NewApiKey>()
  useUnsavedInput(made !== undefined)
  const teams = useAll<DocumentView>('/teams').data?.items.map(({ name = '' }) => name) ?? []
  const name = typed.name.trim()
  const make = async (): Promise<void> => {
    const { may, expires } = typed
    const body = {
      name,
      readOnly: may.startsWith('read'),
      ...(may.endsWith('all') && { operator: true }),
      teams: splitList(typed.teams),
      ...(expires !== '' && { expires }),
    }
    setMade(await send<NewApiKey>('POST', '/keys', { body }))
    setTyped(EMPTY)
  }
  const unsaved = made && `save the key ${made.id}, then select Done`
  return (
    <div class="making">
      <Form
        label="Create key"
        denied={denied}
        isDone={made !== undefined}
        missingInput={unsaved ?? (name === '' ? 'enter a name' : undefined)}
        act={make}
      >
        <div class="form-row">
          <Field label="Name" hint="The user or service, for example build-bot." {...field('name')} />
          <Field
            label="Teams"
            hint={
              teams.length === 0
                ? 'Only an operator has rights without a team.'
                : `Only an operator has rights without a team. Existing teams: ${namesText(teams)}.`
            }
            {...field('teams')}
          />
        </div>
        <div class="form-row">
          <Field
            label="Access"
            choices={[
              ['change', 'read-write'],
              ['read', 'read-only'],
              ['change-all', 'operator: change everything'],
              ['read-all', 'operator: read everything'],
            ]}
            {...field('may')}
          />
          <Field label="Expires after" choices={LIFETIMES} {...field('expires')} />
        </div>
      </Form>
      {made !== undefined && <CreatedKey made={made} done={() => setMade(undefined)} />}
    </div>
  )
}

function CreatedKey({ made, done }: { readonly made: NewApiKey; readonly done: () => void }) {
  return (
    <section class="review" aria-label="New API key">
      <FocusedHeading>API key {made.id}</FocusedHeading>
      <SecretText name="the key" text={made.key} redacted={SECRET_PLACEHOLDER} />
      <p>
        Copy the key now. It is shown only once. Use it to sign in here, or pass it to <code>konor</code> in{' '}
        <code>KONOR_API_KEY</code>.
      </p>
      {made.roles?.length === 0 && (
        <p class="note warn">This key has no role yet. Name one of its teams in the roles of a Namespace.</p>
      )}
      <button type="button" onClick={done}>
        Done
      </button>
    </section>
  )
}

function Keys({ denied }: { readonly denied: string | undefined }) {
  const keys = useAll<ApiKeyView>('/keys')
  return (
    <Loaded of={keys}>
      {({ items, next }) => (
        <LongTable
          caption="API keys"
          empty="No API keys."
          keyOf={({ id }) => id}
          searchTextOf={({ id, state, teams, person = '' }) => [id, state, person, ...teams].join(' ')}
          isAll={next === null}
          rows={items.toSorted((a, b) => Number(b.state === 'active') - Number(a.state === 'active'))}
          columns={[
            {
              title: 'Name',
              cell: ({ id }) => <a href={`/audit?actor=${encodeURIComponent(actorOf(id))}`}>{id}</a>,
            },
            {
              title: 'State',
              cell: ({ state }) => <Status is={state} tone={state === 'active' ? 'good' : 'quiet'} />,
            },
            { title: 'Access', cell: accessText },
            { title: 'Teams', cell: ({ teams }) => namesText(teams) || 'none' },
            { title: 'Created by', cell: ({ by }) => by },
            {
              title: 'Expires',
              cell: ({ state, expiresAt }) => state !== 'revoked' && <Age at={expiresAt} />,
            },
            { title: 'Action', cell: one => one.state === 'active' && <Revoke one={one} denied={denied} /> },
          ]}
        />
      )}
    </Loaded>
  )
}

/** The list also contains locked-out users. */
function actorOf(id: string): string {
  return id.startsWith('person/') ? id : `key/${id}`
}

function Revoke({ one, denied }: { readonly one: ApiKeyView; readonly denied: string | undefined }) {
  const isOwn = useStore(session)?.name === one.id
  const isRootKey = one.createdAt === undefined
  return (
    <Action
      verb="revoke"
      object={`the key ${one.id}`}
      isDestructive
      disabledReason={isRootKey ? 'the root key cannot be revoked. Replace it with konor key rotate' : denied}
      effect={`The key stops working immediately, and its browser sessions end${isOwn ? ', including this one' : ''}. You cannot undo this.`}
      command={`konor key revoke ${one.id}`}
      act={() => send('DELETE', `/keys/${encodeURIComponent(one.id)}`)}
    />
  )
}
