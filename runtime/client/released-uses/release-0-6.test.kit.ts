// Typed uses that compiled with the client of 0.6.0.

import type { Client, Group, GroupNode, Job, Path } from '../index.ts'

export const merge = (client: Client, manifests: string): Promise<Job> =>
  client.apply(manifests, { keepEdits: true })

export const retryIntendedFailures = (client: Client, name: string): Promise<Job> =>
  client.postGroupsNameRolloutRetry({ name, ignoreRequests: true })

export const unprotectedProcesses = ({ requests = [] }: Group): readonly string[] =>
  requests.filter(({ state }) => state === 'unprotected').map(({ process }) => process)

export const editedKeys = ({ edited = [] }: Path): readonly string[] => edited.map(({ key }) => key)

export const isExcused = (node: GroupNode): boolean => node.excused === true
