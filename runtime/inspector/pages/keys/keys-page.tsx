import { useEffect, useRef, useState } from 'preact/hooks'
import type { ApiKeyView, NewApiKey } from '../../../control/access-views.ts'
import type { DocumentView } from '../../../control/views.ts'
import { useAll } from '../../app/list.ts'
import { send } from '../../data/api.ts'
import { session, useHindranceAt } from '../../data/session.ts'
import { useStore } from '../../data/store.ts'
import { useUnsent } from '../../data/unsent.ts'
import { Action, OnlyNow } from '../../parts/action.tsx'
import { DOTS, Field, Form, SecretText, useToldOnce, wordsIn } from '../../parts/form.tsx'
import { Heading, Loaded, Panel } from '../../parts/panel.tsx'
import { Status } from '../../parts/status.tsx'
import { LongTable } from '../../parts/table.tsx'
import { Time } from '../../parts/time.tsx'
import { namesText } from '../../parts/words.ts'

const LIFETIMES = [
  ['24h', 'a day'],
  ['30d', '30 days'],
  ['90d', '90 days'],
  ['365d', 'a year'],
  ['', 'until it is revoked'],
] as const

const EMPTY = { name: '', teams: '', may: 'change', expires: '90d' }

/** API keys of people and services: who has one, a new one, and the end of one. */
export function KeysPage() {
  const denied = useHindranceAt('key/new')
  return (
    <>
      <Heading title="API keys" />
      <p class="lead-in">
        Give each person and each pipeline a key of their own: the audit then names who did what.
      </p>
      <NewKey denied={denied} />
      <Panel title="All keys">
        <OnlyNow what="Keys are known only">
          <Keys denied={denied} />
        </OnlyNow>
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
  const [made, setMade] = useToldOnce<NewApiKey>()
  useUnsent(made !== undefined)
  const teams = useAll<DocumentView>('/teams').data?.items.map(({ name = '' }) => name) ?? []
  const name = typed.name.trim()
  const make = async (): Promise<void> => {
    const { may, expires } = typed
    const body = {
      name,
      readOnly: may === 'read',
      teams: wordsIn(typed.teams),
      ...(expires !== '' && { expires }),
    }
    setMade(await send<NewApiKey>('POST', '/keys', { body }))
    setTyped(EMPTY)
  }
  const unsaved = made && `the key ${made.id} is still shown: keep it somewhere, then press Done`
  return (
    <div class="making">
      <Form
        label="Make the key"
        denied={denied}
        isDone={made !== undefined}
        lacks={unsaved ?? (name === '' ? 'it needs a name' : undefined)}
        act={make}
      >
        <div class="form-row">
          <Field label="Name" hint="Of the person or service, as in build-bot." {...field('name')} />
          <Field
            label="Teams"
            hint={
              teams.length === 0 ? 'Optional. No team is declared yet.' : `Optional: ${namesText(teams)}.`
            }
            {...field('teams')}
          />
        </div>
        <div class="form-row">
          <Field
            label="May"
            choices={[
              ['change', 'read and change'],
              ['read', 'only read'],
            ]}
            {...field('may')}
          />
          <Field label="Good for" choices={LIFETIMES} {...field('expires')} />
        </div>
      </Form>
      {made !== undefined && <Made made={made} done={() => setMade(undefined)} />}
    </div>
  )
}

function Made({ made, done }: { readonly made: NewApiKey; readonly done: () => void }) {
  const heading = useRef<HTMLHeadingElement>(null)
  useEffect(() => heading.current?.focus(), [])
  return (
    <section class="review" aria-label="The new key">
      <h2 ref={heading} tabIndex={-1}>
        The key of {made.id}
      </h2>
      <SecretText name="the key" text={made.key} covered={DOTS} />
      <p>
        Copy it now: it is not shown again. It signs in to this page, and <code>konor</code> takes it from{' '}
        <code>KONOR_API_KEY</code>.
      </p>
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
          empty="None."
          keyOf={({ id }) => id}
          wordsOf={({ id, state, teams, person = '' }) => [id, state, person, ...teams].join(' ')}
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
            { title: 'May', cell: ({ readOnly }) => (readOnly ? 'only read' : 'read and change') },
            { title: 'Teams', cell: ({ teams }) => namesText(teams) || 'none' },
            { title: 'Made by', cell: ({ by }) => by },
            { title: 'Expires', cell: ({ expiresAt }) => <Time at={expiresAt} /> },
            { title: 'Action', cell: one => one.state === 'active' && <Revoke one={one} denied={denied} /> },
          ]}
        />
      )}
    </Loaded>
  )
}

/** The list has people who were locked out, too. */
function actorOf(id: string): string {
  return id.startsWith('person/') ? id : `key/${id}`
}

function Revoke({ one, denied }: { readonly one: ApiKeyView; readonly denied: string | undefined }) {
  const isOwn = useStore(session)?.name === one.id
  const isFirst = one.createdAt === undefined
  return (
    <Action
      verb="revoke"
      object={`the key ${one.id}`}
      isGrave
      unless={isFirst ? 'the first key of the cluster can only be replaced, with konor key rotate' : denied}
      effect={`It opens nothing from now on, and browsers that signed in with it are signed out${isOwn ? ', this one too' : ''}. This cannot be undone.`}
      command={`konor key revoke ${one.id}`}
      act={() => send('DELETE', `/keys/${encodeURIComponent(one.id)}`)}
    />
  )
}
