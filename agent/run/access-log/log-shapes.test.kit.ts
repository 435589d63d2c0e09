import type { LoggedRequest } from './log-entry.ts'
import { LogParser } from './log-parser.ts'

export interface SentRequest {
  readonly method: string
  readonly path: string
  readonly status: number
  readonly agent: string
}

const TIME = '[05/Mar/2026:08:15:02 +0100]'
const json = JSON.stringify

/** Returns the readable requests of a new log with one poll. */
export function requestsIn(lines: readonly string[], format?: string): readonly LoggedRequest[] {
  const readings = new LogParser(format).read(lines, { revision: 1, atMs: 0 })
  return readings.flatMap(one => (one.status === undefined ? [] : one))
}

/** Returns the lines that each kind of log has for one request. */
export function linesByShape({ method, path, status, agent }: SentRequest) {
  const request = json(`${method} ${path} HTTP/1.1`)
  return {
    combined: [`10.0.0.7 - - ${TIME} ${request} ${status} 512 "-" ${json(agent)}`],
    unescaped: [`10.0.0.7 - - ${TIME} "${method} ${path} HTTP/1.1" ${status} 512 "-" "${agent}"`],
    userFirst: [`10.0.0.7 - ${agent.replaceAll('"', '\\x22')} ${TIME} ${request} ${status} 512`],
    plain: [`${method} ${path} \u001b[33m${status}\u001b[0m 503 ms ${agent}`],
    durationFirst: [`08:15:02.404 [${method}] ${path} - 404 ms - ${status}`],
    statusFirst: [`[info] ${status} ${method} ${path} (10.0.0.7) ${json(agent)}`],
    wholeUrl: [`INFO: 10.0.0.7:4100 ${method} http://shop${path} ${status} 404`],
    table: [`08:15:02 | ${status} |  310µs |  10.0.0.7 | ${method}   ${json(path)}`],
    haproxy: [
      `10.0.0.7:4100 ${TIME} in shop/a 0/0/1/204/205 ${status} 404 - - ---- 2/2/0/0/0 0/0 ${request}`,
    ],
    captures: [
      `10.0.0.7:4100 ${TIME} in shop/a 0/0/1/204/205 ${status} 404 - - ---- 2/2/0/0/0 0/0 {https://shop/|${agent.replaceAll(/["#{|}]/g, '#22')}} {} ${request}`,
    ],
    statusBeforeQuote: [`10.0.0.7 - - ${TIME}  ${status} ${request} 157 "-" ${json(agent)} "-"`],
    gitea: [
      `2026/03/05 08:15:02 HTTPRequest [I] router: completed ${method} ${path} for 10.0.0.7:4100, ${status} Text in 2.7ms @ web/home.go:404(web.Home)`,
    ],
    dockerJson: [json({ log: `${json({ method, path, status, user_agent: agent })}\n`, stream: 'stdout' })],
    dockerLogfmt: [json({ log: `method=${method} path=${json(path)} status=${status}\n`, stream: 'stdout' })],
    logfmt: [`level=info ua=${json(agent)} method=${method} path=${json(path)} status=${status}`],
    json: [json({ http_method: method, request_uri: path, status: String(status), user_agent: agent })],
    unescapedJson: [`{"method":"${method}","status":${status},"uri":"${path}","user_agent":"${agent}"}`],
    nested: [
      json({
        req: { method, url: path, query: { status: '418' }, headers: { status: '418', 'user-agent': agent } },
        res: { status },
      }),
    ],
    wrapped: [json({ level: 'info', message: `${method} ${path} ${status}` })],
    caddy: ['error', 'access'].map(name =>
      json({
        logger: `http.log.${name}`,
        request: { method, uri: path },
        status,
      }),
    ),
    fastify: [
      json({ reqId: 'r7', req: { method, url: path } }),
      json({ reqId: 'r7', req: { method, url: path }, res: { statusCode: status }, err: {} }),
      json({ reqId: 'r7', res: { statusCode: status }, responseTime: 3 }),
    ],
    prefixedRails: [
      `Started ${method} "${path}" for 10.0.0.7`,
      `  Parameters: {"q"=>${json(agent)}}`,
      `Completed ${status} Text in 3ms`,
    ].map((text, at) => `Mar  5 08:15:0${at} shop rails[312]: [7f3a] ${text}`),
    rails: [
      `Started ${method} "${path}" for 10.0.0.7`,
      `  Parameters: {"q"=>${json(agent)}}`,
      `Completed ${status} Text in 3ms`,
    ].map(text => `I, [2026-03-05T08:15:02.1 #41]  INFO -- : [7f3a] ${text}`),
  }
}
