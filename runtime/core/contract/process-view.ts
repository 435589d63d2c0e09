import {
  array,
  boolean,
  type Infer,
  integer,
  nullable,
  object,
  oneOf,
  text,
  time,
} from '../manifest/json-schema.ts'
import { cause } from './cause.ts'

export const processFields = {
  process: text(),
  instance: text('empty for an expected process that is not running'),
  /** The revision that it reported running. */
  revision: nullable(integer),
  state: oneOf('running', 'gone', 'refused', 'stale'),
  since: time,
}

export const optionalProcessFields = {
  message: text('why the process rejected the revision or is unhealthy, or its last output before it exited'),
  cause,
  baking: { ...boolean, description: 'true until the process has run the candidate for the full bake time' },
  restarts: { ...integer, description: 'how many times the process restarted on the candidate' },
  unhealthy: {
    ...boolean,
    description: 'true while the process fails its health probe, or reports that it is unhealthy',
  },
  drifted: { ...array(text()), description: 'managed files that were changed or deleted outside konor run' },
  restartRequired: {
    ...array(text()),
    description: 'keys whose values the process will use only after a restart',
  },
}

export const processSchema = object(processFields, optionalProcessFields)
/** One instance of a process that reads a group, as reported by its node. */
export interface ProcessView extends Infer<typeof processSchema> {}

/** Returns the distinct keys that these processes, or the groups of a job, will use only after a restart. */
export function restartKeysOf(
  items: readonly Pick<ProcessView, 'restartRequired'>[] = [],
): readonly string[] {
  return [...new Set(items.flatMap(one => one.restartRequired ?? []))].sort()
}
