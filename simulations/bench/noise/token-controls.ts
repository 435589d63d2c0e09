// The harmful controls in which central refuses a service's own token.

import { adminCaller } from '../../cluster/simulated-central.ts'
import type { Control } from './controls.ts'

const OPERATOR = adminCaller('admin')

export const TOKEN_CONTROLS: readonly Control[] = [
  {
    // A deploy stops the old pods first. The Secret of the new ones has a revoked token.
    name: 'revoked-token',
    platform: 'pods',
    nodes: [1, 4],
    async play({ stage: { cluster }, fleet, nodes }) {
      const { id, token } = await cluster.requestWithRetry(control =>
        control.createToken(fleet.group, { ephemeral: true }, OPERATOR),
      )
      await cluster.requestWithRetry(control => control.revokeToken(id, OPERATOR))
      for (const node of nodes) await fleet.evict(node)
      for (const pod of fleet.initial) cluster.addNode({ ...pod, name: `new-${pod.name}` }, [token])
    },
  },
]
