import test from 'ava'
import { RequestHistory } from './request-history.ts'

test('traffic is steady unless it resumed after a pause in the half hour before the candidate', t => {
  /** The periods alternate between idle and busy. */
  const isBurstyAfter = (...periodsS: number[]) => {
    const history = new RequestHistory(0)
    let second = 0
    for (const [index, lengthS] of periodsS.entries())
      for (let left = lengthS; left > 0; left--) {
        history.advanceTo(++second)
        if (index % 2 === 1) history.add({ total: 1, failed: 0 }, second - 1, false)
      }
    history.startCandidate(second)
    history.advanceTo(second + 3_600)
    return history.isBursty
  }
  t.deepEqual(
    [
      isBurstyAfter(99, 60),
      isBurstyAfter(0, 9, 29, 60),
      isBurstyAfter(0, 9, 30, 1_790),
      isBurstyAfter(0, 9, 30, 1_810),
    ],
    [false, false, true, false],
  )
})
