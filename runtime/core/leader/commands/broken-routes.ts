import { groupAddress } from '../../../../actors/domain/addresses.ts'
import { send } from '../../../../actors/domain/instruction.ts'
import type { BrokenRoute } from '../../../../actors/domain/route-counts.ts'
import type { CommandHandler } from '../../kernel/input.ts'
import { groupNamed } from '../state-queries.ts'

export interface BrokenRoutesBody {
  readonly group: string
  readonly routes: readonly BrokenRoute[]
}

/** Replaces a group's list of broken routes. */
export const brokenRoutesCommand: CommandHandler<BrokenRoutesBody> = (view, { body: { group, routes } }) => ({
  reply: null,
  instructions: groupNamed(view, group) ? [send(groupAddress(group), { type: 'ROUTES_JUDGED', routes })] : [],
})
