// Typed uses that compiled with the client of 0.10.0.

import type { Client, Group, Job } from '../index.ts'

export const servicesThatNeverLoad = ({ evidence = [] }: Group): readonly string[] =>
  evidence.filter(({ loads }) => loads === 'never').map(({ process }) => process)

export const harmedGroups = ({ groups }: Job): number =>
  groups.filter(({ evidence }) => evidence?.result === 'harmed').length

export const skippedKeys = ({ skipped = [] }: Job): readonly string[] =>
  skipped.flatMap(({ path, keys }) => keys.map(key => `${path} ${key}`))

export const applyIntendedJump = (client: Client, manifests: string): Promise<Job> =>
  client.postApply({ body: manifests, allowJump: ['blocklist'], ignoreRequests: true })

export const resetValues = (client: Client, manifests: string): Promise<Job> =>
  client.postApply({ body: manifests, keepEdits: false, skipRejected: false })
