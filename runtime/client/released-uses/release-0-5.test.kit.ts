// Typed uses that compiled with the client of 0.5.0.

import type { KonorClient } from '../../../agent/sdk/index.ts'
import type { Client, Job, PostApplyParameters } from '../index.ts'

export async function preview(client: Client, parameters: PostApplyParameters): Promise<number | string> {
  const result = await client.postApply(parameters)
  return 'dryRun' in result ? result.diff.groups.length : result.id
}

export const deniedActions = async (client: Client, id: string): Promise<Job['denied']> =>
  (await client.getJobsId({ id })).denied

export const keysThatNeedRestart = (job: Job): readonly string[] =>
  job.groups.flatMap(({ restartRequired = [] }) => restartRequired)

export const countsRequests = (client: KonorClient): boolean => client.countRequest !== undefined
