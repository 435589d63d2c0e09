// The mechanisms of 24 configuration outages, from the summaries in danluu/post-mortems and icco/postmortems.
// The mapping is model-labelled. A replay shows what stops a mechanism, and not that it would have stopped the outage.

export const MECHANISMS = {
  errors: { outages: 8, about: 'requests fail, and processes stay up' },
  hang: { outages: 3, about: 'the process hangs after its acknowledgement' },
  firewall: { outages: 2, about: 'the change cuts its node off' },
  'dead-host': { outages: 1, about: 'the host dies at once' },
  reboot: { outages: 1, about: 'the host crashes and reboots' },
  'second-write': { outages: 1, about: "a generator's bad value follows a good one" },
  empty: { outages: 1, about: 'a generated list of backends is empty' },
  'idle-canary': { outages: 1, about: 'the canary has no traffic' },
  'old-node': { outages: 1, about: 'only one old node misbehaves' },
  overload: { outages: 1, about: 'a shared dependency fails under the whole fleet' },
  'late-crash': { outages: 1, about: 'a crash 20 s after the load' },
  latent: { outages: 1, about: 'a fault that a later event triggers' },
  crash: { outages: 1, about: 'a crash at load' },
  outdated: { outages: 1, about: 'a node returns with the old value' },
} as const

/** A mechanism's name is also its bad value. */
export type Mechanism = keyof typeof MECHANISMS
