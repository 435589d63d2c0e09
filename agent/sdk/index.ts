/** The `konorkestra/sdk` package, which reads a process's configuration from the agent on its node. */
export type { CborValue } from '../../actors/domain/canonical/cbor-value.ts'
export { KonorError, isKonorError } from '../../actors/domain/errors/konor-error.ts'
export type { AppliedChange, Change, KeyChange } from './snapshot.ts'
export { type ConnectOptions, connect } from './connect.ts'
export type {
  ChangeListener,
  CountOptions,
  Getter,
  KonorClient,
  PrepareListener,
  Rejection,
  SecretResolver,
  StaleListener,
  Verdict,
  Widened,
} from './konor-client.ts'
export type { Snapshot, ValuesOf } from './snapshot.ts'
export { type TestClient, type TestMeasurement, type TestOutcome, createTestClient } from './test-client.ts'
