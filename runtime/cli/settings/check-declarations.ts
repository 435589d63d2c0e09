import type { Setting } from './setting.ts'

/** All that the checks of policies can make a central ask or run. */
export const CHECK_SETTINGS: readonly Setting[] = [
  {
    name: 'prometheus',
    section: 'up',
    type: 'text',
    value: 'url',
    help: 'Where the checks of policies ask Prometheus, as in http://HOST:9090. With a user and password in it, prefer the variable: flags are visible.',
  },
  {
    name: 'check-url',
    section: 'up',
    type: 'list',
    value: 'name=url',
    help: 'An address that policies may check as `{ url: NAME }`; repeatable. They can call no other. With a user and password in it, prefer the variable: flags are visible.',
  },
  {
    name: 'check-program',
    section: 'up',
    type: 'list',
    value: 'name=path',
    help: 'A program that policies may check as `{ program: NAME }`; repeatable. They can run no other. It runs as the user of central, without arguments.',
  },
]
