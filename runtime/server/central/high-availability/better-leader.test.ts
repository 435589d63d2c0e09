import test from 'ava'
import { betterLeader } from './better-leader.ts'
import type { CentralStatus } from './centrals-registry.ts'

const NAMES = ['a', 'b', 'c']

function statusesOf(cuts: number, unable?: string): CentralStatus[] {
  return NAMES.map((name, from) => ({
    name,
    role: 'following',
    epoch: 1,
    seq: 1,
    url: name,
    link: name,
    ownLink: name,
    isLeaving: false,
    sinceMs: 0,
    unreached: NAMES.filter((_, to) => to !== from && (cuts >> (3 * from + to)) % 2 === 1),
    ...(name === unable && { unable: 'it lacks a permission' }),
  }))
}

test('under every set of cuts, one handover is the last, and its target can lead', t => {
  for (let cuts = 0; cuts < 2 ** 9; cuts++)
    for (const unable of [undefined, 'b']) {
      const statuses = statusesOf(cuts, unable)
      const next = betterLeader(statuses, 'a')
      if (next === undefined) continue
      t.not(next, unable)
      t.is(betterLeader(statuses, next), undefined)
    }
})

test('a leader stays while all reach it, and gives way when none does', t => {
  t.is(betterLeader(statusesOf(0b000_000_110), 'a'), undefined)
  t.is(betterLeader(statusesOf(0b001_001_000), 'a'), 'b')
})
