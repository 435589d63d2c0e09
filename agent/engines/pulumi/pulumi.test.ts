import test from 'ava'
import { replayScenario } from './scenario.test.kit.ts'

test(
  'recorded pulumi run: creates, reports destructive changes, errors and steps cut off by a kill',
  replayScenario,
)
