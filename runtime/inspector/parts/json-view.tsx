import { useState } from 'preact/hooks'
import { Value } from './redacted.tsx'
import { byName, plural } from './format-text.ts'

/** Number of members shown initially. Actor contexts can be large enough to freeze the page. */
const MEMBERS_MAX = 100

/** Shows any JSON value as a tree that renders lazily as it is expanded. */
export function JsonView({ value, depth = 2 }: { readonly value: unknown; readonly depth?: number }) {
  if (value === null || typeof value !== 'object') return <Value name="" value={value} lengthMax={2_000} />
  return <Members within="" value={value} depth={depth} />
}

interface MembersProps {
  /** The container's name, so that the items of `passwords` also count as secrets. */
  readonly within: string
  readonly value: object
  readonly depth: number
}

function Members({ within, value, depth }: MembersProps) {
  const [isWhole, setWhole] = useState(false)
  const members = Object.entries(value).toSorted(([a], [b]) => byName(a, b))
  if (members.length === 0) return <code>{Array.isArray(value) ? '[]' : '{}'}</code>
  const shown = isWhole ? members : members.slice(0, MEMBERS_MAX)
  return (
    <ul class="json">
      {shown.map(([name, member]) => (
        <li key={name}>
          <Member
            name={name}
            about={Array.isArray(value) ? within : siblingNameOf(value, name)}
            value={member}
            depth={depth}
          />
        </li>
      ))}
      {shown.length < members.length && (
        <li>
          <button type="button" onClick={() => setWhole(true)}>
            {members.length - shown.length} more
          </button>
        </li>
      )}
    </ul>
  )
}

/** Returns the name that describes a value. In `{ key: DB_PASSWORD, after: … }`, it is in a sibling field. */
function siblingNameOf(members: object, name: string): string {
  const { key, name: named } = members as Readonly<Record<string, unknown>>
  const beside = ['value', 'before', 'after'].includes(name) ? (key ?? named) : name
  return typeof beside === 'string' ? beside : name
}

interface MemberProps {
  readonly name: string
  /** The name used to detect secrets. */
  readonly about: string
  readonly value: unknown
  readonly depth: number
}

function Member({ name, about, value, depth }: MemberProps) {
  const [isOpen, setOpen] = useState(depth > 0)
  const isLeaf = value === null || typeof value !== 'object' || Object.keys(value).length === 0
  if (isLeaf)
    return (
      <>
        <span class="name">{name}</span> <Value name={about} value={value} lengthMax={2_000} />
      </>
    )
  return (
    <details open={isOpen} onToggle={event => setOpen(event.currentTarget.open)}>
      <summary>
        <span class="name">{name}</span>{' '}
        <span class="quiet">
          {plural(Object.keys(value).length, Array.isArray(value) ? 'item' : 'field')}
        </span>
      </summary>
      {isOpen && <Members within={about} value={value} depth={depth - 1} />}
    </details>
  )
}
