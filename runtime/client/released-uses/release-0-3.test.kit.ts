// Typed uses that compiled with the client of 0.3.0.

import type {
  Client,
  PatchConfigPathListParameters,
  PostAdminRollbackParameters,
  PostApplyParameters,
} from '../index.ts'

export async function size(client: Client, parameters: PostApplyParameters): Promise<number | string> {
  const result = await client.postApply(parameters)
  return 'diff' in result ? result.diff.sets.length : result.id
}

export const editLiteral = async (client: Client): Promise<string> =>
  (await client.patchConfigPathList({ path: '/shop', body: { set: { pool: 1 } } })).id

// The next two follow the changelog's upgrade step, which compiles with every release.
export const edit = async (
  client: Client,
  parameters: Omit<PatchConfigPathListParameters, 'dryRun'>,
): Promise<string> => (await client.patchConfigPathList(parameters)).id

export const rollBack = async (
  client: Client,
  parameters: Omit<PostAdminRollbackParameters, 'dryRun'>,
): Promise<string> => (await client.postAdminRollback(parameters)).id
