import type { SystemProgramName } from '../../kit/system-program.test.kit.ts'

/** A real server. Each reads a number from the variable KEY, and crashes at its start if that is a word. */
export interface Server {
  readonly name: string
  /** Defaults to this Node.js. */
  readonly program?: SystemProgramName
  /** A shell command. `$0` is the program, and `$1` its port. */
  readonly command: string
  readonly files?: Readonly<Record<string, string>>
  /** Methods and paths. The relay never repeats the second request. */
  readonly requests?: readonly (readonly [string, string])[]
}

export const SERVERS: readonly Server[] = [
  {
    name: 'Node.js',
    command: '"$0" shop.cjs $1',
    files: {
      'shop.cjs': `const limit = BigInt(process.env.KEY)
        require('node:http')
          .createServer((_, response) => setTimeout(() => response.end(String(limit)), 20))
          .listen(process.argv[2], '127.0.0.1')`,
    },
  },
  {
    name: 'gunicorn',
    program: 'gunicorn',
    command: '"$0" --bind 127.0.0.1:$1 shop:app',
    files: {
      'shop.py': `import os
limit = int(os.environ["KEY"])
def app(request, start):
    request["wsgi.input"].read()
    start("200 OK", [])
    return [b"%d" % limit]
`,
    },
  },
  {
    name: 'Apache',
    program: 'apache2',
    command: '"$0" -d . -f httpd.conf -C "Listen 127.0.0.1:$1" -DFOREGROUND',
    files: {
      orders: 'ok',
      'httpd.conf': `ServerName shop
        LoadModule mpm_event_module /usr/lib/apache2/modules/mod_mpm_event.so
        LoadModule authz_core_module /usr/lib/apache2/modules/mod_authz_core.so
        PidFile httpd.pid
        ErrorLog /dev/stderr
        DocumentRoot .
        LimitRequestBody \${KEY}\n`,
    },
  },
  {
    name: 'Caddy',
    program: 'caddy',
    command: 'env XDG_CONFIG_HOME=. XDG_DATA_HOME=. PORT=$1 "$0" run',
    files: {
      Caddyfile: `{
          admin off
          auto_https off
        }
        :{$PORT} {
          bind 127.0.0.1
          request_body {
            max_size {$KEY}
          }
          respond ok
        }\n`,
    },
  },
  {
    name: 'Radicale',
    program: 'radicale',
    command: '"$0" --config radicale.conf --server-hosts 127.0.0.1:$1 --server-max-content-length $KEY',
    files: { 'radicale.conf': '[auth]\ntype = none\n[storage]\nfilesystem_folder = calendars\n' },
    requests: [
      ['GET', '/.web/'],
      ['PROPFIND', '/'],
    ],
  },
]
