// Typed uses that compiled with the client of 0.4.0.

import type { KonorClient, TestClient } from '../../../agent/sdk/index.ts'
import type {
  Client,
  Job,
  Operations,
  PatchConfigPathListParameters,
  PostApplyAnswer,
  PostApplyParameters,
} from '../index.ts'

export async function edit(
  client: Client,
  parameters: PatchConfigPathListParameters,
): Promise<number | string> {
  const result = await client.patchConfigPathList(parameters)
  return 'id' in result ? result.state : result.diff.groups.length
}

export async function apply(client: Client, parameters: PostApplyParameters): Promise<readonly string[]> {
  const result = await client.postApply(parameters)
  if (result.diff === undefined) return []
  return 'dryRun' in result ? result.diff.groups.map(({ group }) => group) : [result.id]
}

export const applyAny = (client: Client, parameters: PostApplyParameters): Promise<Job | PostApplyAnswer> =>
  client.postApply(parameters)

export const undo = (client: Client, id: string): Promise<Job> => client.postJobsIdUndo({ id })

export const diffOf = async (client: Client, id: string): Promise<Job['diff']> =>
  (await client.getJobsId({ id, diff: true })).diff

type Result<Name extends keyof Operations> = Awaited<ReturnType<Operations[Name]>>
type MayPreview = {
  [Name in keyof Operations]: Job extends Result<Name> ? (Result<Name> extends Job ? never : Name) : never
}[keyof Operations]

/** An operation that returned only a job must keep that result for its released parameter type. */
export const mayPreview = (
  name: MayPreview,
):
  | 'postApply'
  | 'postGitopsSync'
  | 'postPromotions'
  | 'postJobsIdUndo'
  | 'patchConfigPathList'
  | 'postAdminRollback' => name

/** A hand-written fake has only the released members. */
export const fakeTestClient = (client: Omit<KonorClient, 'countRequest'>): TestClient => ({
  ...client,
  push: () => Promise.resolve({ outcome: 'ok' }),
  prepare: () => Promise.resolve({ outcome: 'ok' }),
  reported: [],
  refused: undefined,
  unhealthy: undefined,
  setStale: () => {},
})
