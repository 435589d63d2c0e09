import test from 'ava'
import { RemoteError } from '../../client/remote-error.ts'
import type { Problem } from '../../core/contract/problem-views.ts'
import { type Client, jsonBody } from './client.ts'
import { type FetchedDiff, fetchDiff } from './fetch-diff.ts'

function fetchFailing(code: string): Promise<FetchedDiff> {
  const client = { write: () => Promise.reject(new RemoteError({ code, detail: code } as Problem)) }
  return fetchDiff(client as unknown as Client, jsonBody({}), {})
}

test("an older central's obstacle has no diff, and any other error is thrown", async t => {
  const { diff, obstacle } = await fetchFailing('KONOR_ENGINE_NOT_POSSIBLE')
  t.is(diff, undefined)
  t.is(obstacle?.exitCode, 4)
  await t.throwsAsync(fetchFailing('KONOR_ENGINE_DENIED'), { instanceOf: RemoteError })
})
