import { usageError } from '../arguments.ts'

export interface TakeOverFlags {
  readonly takeOver?: boolean
  /** Undefined without `--frozen` or `--no-frozen`. */
  readonly frozen?: boolean | undefined
}

export const FROZEN_HELP =
  'with --take-over, stay frozen until konor thaw. By default, the freeze ends once every node has reported the restored values'
export const NO_FROZEN_HELP =
  'with --take-over, do not freeze, so that every node returns to the restored values'

export function checkTakeOverFlags({ takeOver, frozen }: TakeOverFlags): void {
  if (frozen !== undefined && takeOver !== true)
    throw usageError(`--${frozen ? '' : 'no-'}frozen needs --take-over`)
}
