// Small sites on nginx, gunicorn and php-fpm. Each answers `/orders` with the number that it has loaded.

import { mkdirSync, writeFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { join } from 'node:path'

/** Where one instance keeps its files and listens. Its programs run in `folder`, and log errors to `error.log`. */
export interface Place {
  readonly folder: string
  readonly port: number
}

export interface Site {
  /** The only entry of the group. */
  readonly key: string
  /** Returns the value with which the site answers this number. */
  valueFor(answer: number): string
  /** `takenPort` belongs to another program. */
  fatalValue(takenPort: number): string
  /** What the server logs when it tries to use the fatal value. */
  readonly error: RegExp
  /** Writes the files of an installed site that gives this answer. */
  install(place: Place, answer: number): void
  /** The arguments with which `konor run` writes the value into a file. */
  readonly files: readonly string[]
  command(place: Place): readonly string[]
  /** A proxy in front of the command. */
  proxy?(place: Place): readonly string[]
}

const GUNICORN_APP = `
def app(environ, start_response):
    start_response('200 OK', [])
    return [str(POOL).encode()]
`

/** The application reads its setting when it is imported. */
export function gunicornSite(source: 'variable' | 'file', ...flags: readonly string[]): Site {
  const setting = source === 'file' ? "open('pool.txt').read()" : "os.environ['POOL']"
  return {
    key: 'pool',
    valueFor: String,
    fatalValue: () => 'ten',
    error: /invalid literal for int/,
    install: ({ folder }) =>
      writeFileSync(join(folder, 'shop.py'), `import os\nPOOL = int(${setting})\n${GUNICORN_APP}`),
    files: source === 'file' ? ['--file', 'pool=pool.txt'] : [],
    command: ({ port }) => [
      'gunicorn',
      `--bind=127.0.0.1:${port}`,
      '--access-logfile=-',
      ...flags,
      'shop:app',
    ],
  }
}

const SILENT_APP = `
import os, sys
def app(environ, start_response):
    pool = os.environ['POOL']
    if pool == '0':
        print('the pool is empty', file=sys.stderr, flush=True)
    start_response('502 Bad Gateway' if pool == '0' else '200 OK', [])
    return [pool.encode()]
`

/** It logs no request, and listens on `PORT` if that is set. The fatal value fails every request. */
export const SILENT_SITE: Site = {
  ...gunicornSite('variable'),
  fatalValue: () => '0',
  error: /the pool is empty/,
  install: ({ folder }) => writeFileSync(join(folder, 'shop.py'), SILENT_APP),
  command: ({ port }) => ['sh', '-c', `exec gunicorn --bind=127.0.0.1:\${PORT:-${port}} shop:app`],
}

const nginxAnswer = (answer: number): string => `location / { return 200 ${answer}; }\n`

/** The fatal value is a dead upstream, so nginx loads it and answers with status 502. */
export function nginxSite(logFormat?: string): Site {
  return {
    key: 'site',
    valueFor: nginxAnswer,
    fatalValue: () => 'location / { proxy_pass http://unix:missing.sock; }\n',
    error: /connect\(\) to unix:missing\.sock failed/,
    install(place, answer) {
      writeFileSync(join(place.folder, 'site.conf'), nginxAnswer(answer))
      installNginx(place, 'location = /health { return 200; } include site.conf;', logFormat)
    },
    files: ['--file', 'site=site.conf'],
    command: nginxCommand,
  }
}

/** The fatal value passes `nginx -t`. A running nginx refuses it and continues, and a new one cannot start. */
export const NGINX_WITH_TAKEN_PORT: Site = {
  ...nginxSite(),
  fatalValue: takenPort => `listen 127.0.0.1:${takenPort};\n${nginxAnswer(30)}`,
  error: /bind\(\) to \S+ failed/,
}

const PHP_SETTINGS = "<?php return ['revision' => {{ revision }}, 'pool' => {{ values.pool }}];\n"
const PHP_PAGE = `<?php
$settings = require 'settings.php';
echo $settings[$_SERVER['REQUEST_URI'] === '/health/revision' ? 'revision' : 'pool'];
`
const FPM_CONF = `[global]
pid = php-fpm.pid
error_log = error.log
[shop]
user = ${userInfo().username}
listen = php-fpm.sock
pm = static
pm.max_children = 1
ping.path = /health
`

/** OPcache keeps each compiled file until php-fpm reloads, as is usual in production. */
export const PHP_SITE: Site = {
  key: 'pool',
  valueFor: String,
  fatalValue: () => '10 workers',
  error: /PHP Parse error/,
  install(place, answer) {
    const write = (name: string, text: string): void => writeFileSync(join(place.folder, name), text)
    write('settings.liquid', PHP_SETTINGS)
    write('settings.php', `<?php return ['revision' => 0, 'pool' => ${answer}];\n`)
    write('index.php', PHP_PAGE)
    write('php-fpm.conf', FPM_CONF)
    // By default, OPcache skips a file for two seconds after it was written.
    write(
      'php.ini',
      'opcache.validate_timestamps=0\nopcache.file_update_protection=0\nlog_errors=1\ndisplay_errors=0\n',
    )
    installNginx(
      place,
      `location / {
        fastcgi_pass unix:${place.folder}/php-fpm.sock;
        fastcgi_param SCRIPT_FILENAME ${place.folder}/index.php;
        fastcgi_param SCRIPT_NAME $uri;
        fastcgi_param REQUEST_URI $request_uri;
        fastcgi_param REQUEST_METHOD $request_method;
      }`,
    )
  },
  files: ['--template', 'settings.liquid=settings.php'],
  command: ({ folder }) => [
    'php-fpm',
    '--nodaemonize',
    '--allow-to-run-as-root',
    '-p',
    folder,
    '-c',
    folder,
    '-y',
    join(folder, 'php-fpm.conf'),
  ],
  proxy: nginxCommand,
}

export function nginxCommand({ folder }: Place): readonly string[] {
  return ['nginx', '-p', folder, '-e', 'error.log', '-c', 'nginx.conf']
}

function installNginx({ folder, port }: Place, server: string, logFormat?: string): void {
  mkdirSync(join(folder, 'temp'))
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    name => `${name}_temp_path temp;`,
  )
  const log =
    logFormat === undefined
      ? 'access_log access.log;'
      : `log_format custom '${logFormat}'; access_log access.log custom;`
  writeFileSync(
    join(folder, 'nginx.conf'),
    `${process.getuid?.() === 0 ? 'user root;' : ''}
    daemon off;
    pid nginx.pid;
    error_log error.log;
    events {}
    http {
      ${temporary.join(' ')}
      ${log}
      server { listen 127.0.0.1:${port}; ${server} }
    }`,
  )
}
