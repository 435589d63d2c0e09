// Typed uses that compiled with the client of 0.7.0.

import type { Client, Job } from '../index.ts'

export const mergeWithoutRejected = (client: Client, manifests: string): Promise<Job> =>
  client.apply(manifests, { keepEdits: true, skipRejected: true })

export const submissionOf = (client: Client, id: string): Promise<object> =>
  client.getJobsIdSubmission({ id })

export const brokenRoutesOf = ({ groups }: Job): readonly string[] =>
  groups.flatMap(({ brokenRoutes = [] }) => brokenRoutes.map(({ route }) => route))
