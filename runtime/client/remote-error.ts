import { errors } from '../../actors/domain/errors/index.ts'
import type { ErrorDetail } from '../../actors/domain/errors/konor-error.ts'
import type { Problem } from '../core/contract/problem-views.ts'

/** A problem document from central. Its code may be newer than this client. */
export class RemoteError extends Error {
  readonly problem: Problem

  constructor(problem: Problem) {
    super(problem.detail)
    this.name = 'RemoteError'
    this.problem = problem
  }

  get errors(): readonly ErrorDetail[] {
    return this.problem.errors ?? []
  }

  get exitCode(): number {
    const { code, status } = this.problem
    const known = Object.hasOwn(errors, code) ? errors[code as keyof typeof errors] : undefined
    return known?.exit ?? EXIT_OF_STATUS[status] ?? (status < 500 ? 2 : 20)
  }

  get help(): string | undefined {
    const { code, help } = this.problem
    if (help !== undefined) return help
    return Object.hasOwn(errors, code) ? errors[code as keyof typeof errors].help : undefined
  }
}

/** Exit codes by HTTP status, for unknown error codes. */
const EXIT_OF_STATUS: Readonly<Record<number, number>> = {
  401: 5,
  403: 5,
  404: 3,
  408: 7,
  409: 4,
  410: 3,
  412: 4,
  429: 6,
  502: 6,
  503: 6,
  504: 7,
}

/** Returns the result of a read, or undefined on 404. */
export async function unlessMissing<View>(read: Promise<View>): Promise<View | undefined> {
  try {
    return await read
  } catch (error) {
    if (error instanceof RemoteError && error.problem.status === 404) return undefined
    throw error
  }
}
