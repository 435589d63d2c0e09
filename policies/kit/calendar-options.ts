import type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
import type { OptionProblem } from '../vocabulary/policy-definition.ts'

const zone = { type: 'string', description: 'as `Europe/Berlin`' } as const
const timeOfDay = { type: 'string', pattern: '^([01][0-9]|2[0-3]):[0-5][0-9]$|^24:00$' } as const
const DAY = '(mon|tue|wed|thu|fri|sat|sun)'

/** JSON Schema of the `windows` option: time ranges on given weekdays. */
export const windows = {
  type: 'array',
  maxItems: 50,
  items: {
    type: 'object',
    additionalProperties: false,
    required: ['from', 'to'],
    properties: {
      days: { type: 'string', pattern: `^${DAY}(-${DAY})?(,${DAY}(-${DAY})?)*$` },
      from: timeOfDay,
      to: timeOfDay,
      zone,
    },
  },
} as const

/** JSON Schema of the `freezes` option: date ranges. */
export const freezes = {
  type: 'array',
  maxItems: 200,
  items: {
    type: 'object',
    additionalProperties: false,
    required: ['from', 'to'],
    properties: {
      from: { type: 'string', pattern: '^[0-9]{4}-[0-9]{2}-[0-9]{2}(T[0-9]{2}:[0-9]{2})?$' },
      to: { type: 'string', pattern: '^[0-9]{4}-[0-9]{2}-[0-9]{2}(T[0-9]{2}:[0-9]{2})?$' },
      zone,
    },
  },
} as const

/** Finds problems in `windows` and `freezes` that their schemas cannot express. */
export function calendarProblems(options: Readonly<Record<string, CborValue>>): readonly OptionProblem[] {
  return [
    ...spansOf(options['windows'] ?? []).flatMap((one, index) => zoneProblem(one, ['windows', index])),
    ...spansOf(options['freezes'] ?? []).flatMap((one, index) => [
      ...zoneProblem(one, ['freezes', index]),
      ...dayProblems(one, ['freezes', index]),
    ]),
  ]
}

interface TimeSpan {
  readonly from: string
  readonly to: string
  readonly zone?: string
}

/** The schema has already validated the shape. */
function spansOf(option: CborValue): readonly TimeSpan[] {
  return option as unknown as readonly TimeSpan[]
}

function zoneProblem({ zone }: TimeSpan, at: readonly (string | number)[]): readonly OptionProblem[] {
  try {
    Intl.DateTimeFormat('en', { timeZone: zone })
    return []
  } catch {
    return [
      {
        at: [...at, 'zone'],
        message: `unknown time zone ${zone}: expected a name such as Europe/Berlin or UTC`,
      },
    ]
  }
}

function dayProblems({ from, to }: TimeSpan, at: readonly (string | number)[]): readonly OptionProblem[] {
  const wrong = (
    [
      ['from', from],
      ['to', to],
    ] as const
  ).flatMap(([name, text]) =>
    isDay(text) ? [] : [{ at: [...at, name], message: `${text} is not a valid date` }],
  )
  // An end date without a time includes the whole day.
  return wrong.length > 0 || from <= (to.includes('T') ? to : `${to}T24:00`)
    ? wrong
    : [{ at: [...at, 'to'], message: 'expected a date on or after `from`' }]
}

/** Rejects well-formed dates that do not exist, such as `2026-02-30`. */
function isDay(text: string): boolean {
  const at = new Date(`${text.includes('T') ? text : `${text}T00:00`}:00Z`)
  return !Number.isNaN(at.getTime()) && at.toISOString().startsWith(text.slice(0, 10))
}
