import test from 'ava'
import { FOLD_VERSION } from '../../../actors/domain/fold-version.ts'
import { QUICK_VERSIONS, replaysIdentically } from './golden-journal.test.kit.ts'

/** The oldest fold version in any journal. */
const FIRST_VERSION = 2

for (let version = FIRST_VERSION; version <= FOLD_VERSION; version++)
  if (!QUICK_VERSIONS.has(version))
    test(`the golden journal of fold version ${version} replays identically`, t =>
      replaysIdentically(t, version))
