import { type Digest, digestOfBytes } from '../../../actors/domain/canonical/digest.ts'
import {
  array,
  boolean,
  type Infer,
  integer,
  nullable,
  object,
  oneOf,
  ref,
  text,
  time,
} from '../manifest/json-schema.ts'
import type { JobView } from './job-views.ts'

export const operatorKey = {
  ...boolean,
  description: 'whether the key has every right of the root key. With `readOnly`, it may read everything',
}

export const apiKeySchema = object(
  {
    id: text('the key name, shown as `key/ID` in the audit log'),
    state: oneOf('active', 'revoked', 'expired'),
    readOnly: boolean,
    teams: array(text()),
    by: text(),
  },
  {
    person: text('the user who owns the key'),
    operator: operatorKey,
    exempt: {
      ...boolean,
      description:
        'true for a key from before the upgrade to 0.10, which may access paths outside Namespaces',
    },
    /** Absent for the root key. */
    createdAt: time,
    /** Absent if the key does not expire. */
    expiresAt: time,
  },
)
/** An API key's metadata, without the secret. */
export interface ApiKeyView extends Infer<typeof apiKeySchema> {}

export const keyOwner = text(
  'the user who owns the key. All keys and tokens of a user count as the same identity',
)

export const newApiKeySchema = object(
  { id: text(), key: text(), readOnly: boolean, teams: array(text()) },
  {
    person: keyOwner,
    expiresAt: time,
    operator: operatorKey,
    roles: { ...array(object({ path: text(), role: text() })), description: 'the roles of the new key' },
  },
)
/** The response to creating an API key. No other response contains the secret. */
export interface NewApiKey extends Infer<typeof newApiKeySchema> {}

export const sealKeySchema = object({
  id: text(),
  createdAt: time,
  isNewest: { ...boolean, description: 'true if central seals new values with this key' },
  /** A value is in use if it is declared, runs in a group, or is in an open change request. */
  values: { ...integer, description: 'the number of values in use that are sealed with this key' },
})
/** The metadata of one key in the key ring. */
export interface SealKeyView extends Infer<typeof sealKeySchema> {}

export const sealSchema = object({
  keys: array(sealKeySchema),
  lost: { ...integer, description: 'the number of values in use that no available key can decrypt' },
  behind: {
    ...integer,
    description: 'the number of ConfigSets and Namespaces that a renewal would re-encrypt',
  },
})
export interface SealView extends Infer<typeof sealSchema> {}

export const sealRenewalSchema = object(
  {
    job: nullable(ref<JobView>('Job')),
    /** Paths that could not be resealed, with the reason. */
    skipped: array(object({ path: text(), reason: text() })),
    left: {
      ...integer,
      description: 'the number of ConfigSets and Namespaces that remain for the next renewal',
    },
  },
  {
    requests: {
      ...array(text()),
      description:
        'open change requests with values under an older key, which a renewal skips. Returned only if no job was started',
    },
  },
)
/** The result of starting a renewal. A repeated call continues with the remainder. */
export interface SealRenewalView extends Infer<typeof sealRenewalSchema> {}

/** Returns the stored form of an API key. A key is 32 random bytes, so it needs no slow hash. */
export function apiKeyDigest(apiKey: string): Digest {
  return digestOfBytes(Buffer.from(apiKey, 'utf8'))
}
