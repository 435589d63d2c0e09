// Findings about what would stop a bad change. Central computes them on demand, and journals none.

import { array, type Infer, object, oneOf, ref, text } from '../manifest/json-schema.ts'
import { FINDING_LEVELS } from './protection-codes.ts'
import { evidenceList } from './service-evidence.ts'

const findingFields = {
  code: text('a stable name, such as `requests-ignored`'),
  level: {
    ...oneOf(...FINDING_LEVELS),
    description:
      '`fail` means that a change that breaks every request or every process would commit, or that no change can commit',
  },
  text: text(),
  fix: text(
    "a command, a flag of `konor run`, or a line of YAML for the Group's `spec` unless its comment names another place",
  ),
}

export const findingSchema = object(findingFields)
export interface FindingView extends Infer<typeof findingSchema> {}

export const findings = array(ref<FindingView>('Finding'))

const sharedFindingSchema = object(
  {
    ...findingFields,
    groups: array(text('a group with a `fail` of this code. `text` and `fix` are those of the first')),
  },
  { replaces: array(text('an entry of `warnings` that states the same')) },
)
export interface SharedFinding extends Infer<typeof sharedFindingSchema> {}

export const previewFindings = {
  ...array(sharedFindingSchema),
  description: 'the `fail` findings of the groups that change, once for each code',
}

export const doctorSchema = object({
  groups: array(object({ name: text(), protection: findings }, { evidence: evidenceList })),
  central: findings,
  skipped: array(text('a sentence that names what was not checked, and why')),
})
export interface DoctorView extends Infer<typeof doctorSchema> {}

/** Maximum length of the names in one call, with their commas. It fits a URL. */
export const DOCTOR_GROUPS_LENGTH_MAX = 4_000
