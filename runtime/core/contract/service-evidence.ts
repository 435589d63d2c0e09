// What a rollout can observe of a service. The doctor, a job's result and the group's page use the same words.

import { array, type Infer, integer, object, oneOf, text } from '../manifest/json-schema.ts'

/** From the weakest evidence to the strongest. */
export const LOAD_TEXTS = {
  never: 'cannot load a change',
  unverified: 'nothing confirms that it loads a change',
  unknown: 'its konor run is too old to report how it loads a change',
  verified: 'passes its --verify command after each change',
  restart: 'restarts on each change',
  sdk: 'its SDK acknowledges each change',
} as const

export type Loads = keyof typeof LOAD_TEXTS
export const LOADS = Object.keys(LOAD_TEXTS) as readonly Loads[]

const serviceEvidenceSchema = object({
  process: text(),
  loads: { ...oneOf(...LOADS), description: 'how the service loads a change, on its weakest node' },
  requestsPerMinute: { ...integer, description: 'the mean of the last hour, summed over the online nodes' },
  routes: { ...integer, description: 'the most routes with a success that one node had in that hour' },
})
export interface ServiceEvidence extends Infer<typeof serviceEvidenceSchema> {}

export const evidenceList = {
  ...array(serviceEvidenceSchema),
  description: 'what a rollout can observe of each service; at most 64',
}

export const EVIDENCE_LIMIT =
  'A rollout sees only these processes and these requests. A change that breaks anything else can commit'

/** Returns a text such as "restarts on each change; 310 requests a minute on 14 routes". */
export function evidenceText({ loads, requestsPerMinute, routes }: ServiceEvidence): string {
  const counted = (count: number, noun: string): string =>
    `${count.toLocaleString('en-US')} ${noun}${count === 1 ? '' : 's'}`
  const rate =
    requestsPerMinute === 0
      ? 'less than 1 request a minute'
      : `${counted(requestsPerMinute, 'request')} a minute`
  const traffic = routes === 0 ? rate : `${rate} on ${counted(routes, 'route')}`
  return `${LOAD_TEXTS[loads]}; ${requestsPerMinute + routes === 0 ? 'its agents report no steady requests' : traffic}`
}
