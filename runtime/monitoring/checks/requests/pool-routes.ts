// Adds up what several nodes report about one route.

import { sumOfRequests } from '../../../../actors/domain/request-counts.ts'
import type { RouteAnswers, RouteReport, RouteSuccess } from '../../../../actors/domain/request-reports.ts'

/** Returns the newest revision that some node has cleared, and the age of the newest cleared success. */
export function clearedOf(reports: readonly RouteReport[]): RouteSuccess | undefined {
  const all = reports.flatMap(({ cleared }) => cleared ?? [])
  if (all.length === 0) return undefined
  return {
    revision: Math.max(...all.map(one => one.revision)),
    ageMs: Math.min(...all.map(one => one.ageMs)),
  }
}

export function beforeAgeOf({ beforeAgeMs }: RouteReport): number {
  return beforeAgeMs ?? Infinity
}

/** Returns the failures that continued after the route last worked on any node. */
export function failuresSince(answers: readonly RouteAnswers[], workedAgeMs: number): number {
  return answers
    .filter(one => one.lastAgeMs <= workedAgeMs)
    .reduce((sum, one) => sum + (one.worked?.failedSince ?? one.failed), 0)
}

export function workedAgeOf(answers: readonly RouteAnswers[]): number {
  return Math.min(...answers.map(one => one.worked?.ageMs ?? Infinity))
}

/** Returns one item for each revision, oldest first. */
export function byRevision(answers: readonly RouteAnswers[]): readonly RouteAnswers[] {
  return [...Map.groupBy(answers, one => one.revision)]
    .map(([revision, own]) => {
      const ageMs = workedAgeOf(own)
      return {
        revision,
        firstAgeMs: Math.max(...own.map(one => one.firstAgeMs)),
        lastAgeMs: Math.min(...own.map(one => one.lastAgeMs)),
        ...sumOfRequests(own),
        ...(ageMs < Infinity && { worked: { ageMs, failedSince: failuresSince(own, ageMs) } }),
      }
    })
    .sort((a, b) => a.revision - b.revision)
}
