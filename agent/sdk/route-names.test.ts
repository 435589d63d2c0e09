import test from 'ava'
import { mountedRoute } from './route-names.ts'

test('the path names a route below a catch-all', t => {
  const routeOf = (template: string) => mountedRoute('POST', '/api/pay/17?a', template)
  for (const template of [
    '*',
    '/api/*',
    '/*rest',
    '/{*rest}',
    '/api{/*rest}',
    '/:rest*',
    '/:rest(.*)',
    '/:rest(*)',
  ])
    t.deepEqual(routeOf(template), { path: 'POST /api/pay/*' }, template)
  for (const template of ['/api/pay/:id', '/api/pay/:id?', '/api/pay/:id(\\d+)', '/*/pay/:id'])
    t.deepEqual(routeOf(template), { route: `POST ${template}` })
})
