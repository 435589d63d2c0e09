export interface SentRequest {
  readonly method: string
  readonly path: string
  readonly status: number
  readonly agent: string
}

const TIME = '[05/Mar/2026:08:15:02 +0100]'
const json = JSON.stringify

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
        status: status === 200 ? 0 : status,
      }),
    ),
    fastify: [
      json({ reqId: 'r7', req: { method, url: path } }),
      json({ reqId: 'r7', req: { method, url: path }, res: { statusCode: status }, err: {} }),
      json({ reqId: 'r7', res: { statusCode: status }, responseTime: 3 }),
    ],
    rails: [
      `Started ${method} "${path}" for 10.0.0.7`,
      `  Parameters: {"q"=>${json(agent)}}`,
      `Completed ${status} Text in 3ms`,
    ].map(text => `I, [2026-03-05T08:15:02.1 #41]  INFO -- : [7f3a] ${text}`),
  }
}
