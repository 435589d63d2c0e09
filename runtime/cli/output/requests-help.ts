import { KonorError } from '../../../actors/domain/errors/konor-error.ts'
import { type Cause, isCausedByRequests } from '../../core/contract/cause.ts'

/** Appends `--ignore-requests` to an error's help, if requests rolled one of the groups back. */
export function withRequestsHelp(
  error: KonorError,
  groups: readonly { readonly group: string; readonly cause?: Cause | undefined }[],
): KonorError {
  const found = groups.find(({ cause }) => isCausedByRequests(cause))
  if (found === undefined) return error
  const help = `${error.help} If these responses are intended, run \`konor rollout retry ${found.group} --ignore-requests\`.`
  return new KonorError(error.code, error.message, { errors: error.errors, help })
}
