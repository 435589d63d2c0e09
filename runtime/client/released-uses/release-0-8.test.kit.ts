// Typed uses that compiled with the client of 0.8.0.

import type { Client, Group } from '../index.ts'

export const groupsAtRisk = async (client: Client): Promise<readonly string[]> =>
  (await client.getDoctor()).groups
    .filter(({ protection }) => protection.some(({ level }) => level === 'fail'))
    .map(({ name }) => name)

export const jobOfRequest = async (client: Client, id: string): Promise<string | undefined> =>
  (await client.getRequestsIdProgress({ id })).job

export const fixesOf = ({ protection = [] }: Group): readonly string[] => protection.map(({ fix }) => fix)

export const acceptedRisks = ({ acceptRisks = [] }: Group): readonly string[] => acceptRisks
