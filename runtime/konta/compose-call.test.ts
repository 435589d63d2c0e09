import test from 'ava'
import { composeFilesOf } from './compose-call.ts'
import { variablesIn } from './env-file.ts'

test('selects Compose files as Compose does', t => {
  const names = ['docker-compose.yaml', 'docker-compose.yml', 'compose.override.yaml', 'compose.override.yml']
  const chosen = (env: string) => composeFilesOf(names, variablesIn(env))
  t.deepEqual(chosen(''), ['docker-compose.yml', 'compose.override.yml'])
  t.deepEqual(chosen('S=prod\nCOMPOSE_FILE="a.yaml:${S}.yaml"'), ['a.yaml', 'prod.yaml'])
  t.deepEqual(chosen('COMPOSE_PATH_SEPARATOR=,\nCOMPOSE_FILE=a,b'), ['a', 'b'])
})
