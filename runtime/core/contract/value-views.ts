import {
  anyValue,
  array,
  flag,
  type Infer,
  integer,
  nullable,
  object,
  oneOf,
  text,
  time,
} from '../manifest/json-schema.ts'

const where = text('the token labels that an override requires, such as `region=eu`')

const layerValue = object({ path: text(), value: anyValue }, { where })
/** The value that one ConfigSet has for a key. */
export interface LayerValue extends Infer<typeof layerValue> {}

const since = object(
  {
    revision: integer,
    job: text(),
    at: { ...time, description: 'when the revision was committed, or else started' },
  },
  { orEarlier: flag('true if earlier revisions were not compared') },
)
/** The first of the consecutive revisions that have a value. */
export interface ValueSince extends Infer<typeof since> {}

const explainedValue = object(
  {
    key: text(),
    value: anyValue,
    from: text('the last ConfigSet that sets the key'),
    hides: { ...array(layerValue), description: 'the values of earlier layers, nearest first' },
    since,
  },
  { where, merged: flag('true if the value keeps parts of the maps in `hides`') },
)
export interface ExplainedValue extends Infer<typeof explainedValue> {}

export const valuesSchema = object({
  group: text(),
  revision: nullable(integer),
  committed: nullable(integer),
  items: array(explainedValue),
  overrides: {
    ...array(object({ path: text(), where, keys: array(text()) })),
    description: 'without `node`, the overrides that `items` does not include',
  },
})
/** The values that a node or a group runs, each with its origin. */
export interface ValuesView extends Infer<typeof valuesSchema> {}

export const usageSchema = object(
  {
    group: text(),
    version: {
      ...nullable(integer),
      description: 'null if the committed revision lacks the ConfigSet, or its `key`',
    },
    nodes: { ...integer, description: 'the number of nodes that the ConfigSet applies to' },
    processes: array(object({ name: text(), nodes: integer })),
  },
  {
    where,
    overridden: {
      ...array(
        object({ by: text(), keys: array(text('the first of `count` keys')), count: integer }, { where }),
      ),
      description:
        "the keys that later layers replace. Omitted if the caller may not read the group's values",
    },
  },
)
/** One group that uses a ConfigSet. */
export interface UsageView extends Infer<typeof usageSchema> {}

const flagUse = object(
  {
    group: text(),
    from: text('the ConfigSet that provides the flag'),
    status: {
      ...oneOf('on', 'partial', 'off', 'other'),
      description:
        '`partial` depends on the user. `other` serves no boolean, for example because it is disabled',
    },
  },
  {
    variant: text('the token labels of the nodes that have this status instead'),
    detail: text('a description such as `on 10%, off 90%`'),
    candidate: flag('true if this status is still rolling out'),
    nodes: {
      ...object({ delivered: integer, total: integer }),
      description:
        "present while some of the group's nodes lack its committed revision, and may serve another status",
    },
  },
)
/** A flag's status in one group. */
export interface FlagUse extends Infer<typeof flagUse> {}

const flagRow = object({
  key: text(),
  paths: array(text('a ConfigSet that declares the flag')),
  groups: array(flagUse),
})
export interface FlagView extends Infer<typeof flagRow> {}

export const flagsSchema = object(
  { items: array(flagRow) },
  {
    incomplete: flag('true if the search reached a limit. Narrow it with `below`'),
    hidden: {
      ...array(text()),
      description: 'the groups that are left out, because the caller may not read all of their layers',
    },
  },
)
export interface FlagsView extends Infer<typeof flagsSchema> {}
