// Recognizes the address of a database, queue or cache, which two environments must not share by accident.
import type { NamedValue } from './known-secrets.ts'

const PRODUCTS =
  'postgres(?:ql)?|postgis|pgsql|mysql[2i]?|mariadb|mssql|sqlserver|oracle|cockroach(?:db)?|mongo(?:db)?|couch(?:db|base)|cassandra|clickhouse|neo4j|influx(?:db)?|elastic(?:search)?|opensearch|rediss?|valkey|memcached?|amqps?|rabbit(?:mq)?|kafka|nats|mqtts?|pulsar|sqs'
const STORE_URL = new RegExp(
  String.raw`\b(?:jdbc:(?!sqlite)[\w:]{1,40}|${PRODUCTS})(?:\+\w{1,20})?:@?//(?:[^\s/]*@)?([^\s/?;"']*)|@tcp\(([^)]*)\)|jdbc:oracle:thin:@([\w.-]+)`,
  'i',
)
/** As in `host=db dbname=shop`, `Server=db;Database=shop` and `mysql:host=db;dbname=shop`. */
const CONNECTION_HOST = /(?:^|[\s;:])(?:host|server|data source)=(?:tcp:)?([^\s;]*)/i
const CONNECTION_DATABASE = /(?:^|[\s;])(?:dbname|database|initial catalog)=/i
const STORE_NAME = new RegExp(
  String.raw`(?:^|-)(?:${PRODUCTS}|db|pg|sql|databases?|datasource|caches?|queues?|broker)(?:-|$|host)`,
)
const ADDRESS_NAME = /(?:host(?:name)?|server|addr(?:ess|esse)?|ur[il]|dsn|endpoint|broker|node)s?(?:-\d+)?$/
const HOST = /^(?:[a-z][\w+.-]*:\/\/)?(?:[^\s/]*@)?((?:[a-z\d][\w.-]*|\[[\da-f:]+\])(?::\d+)?)(?:[/,?]|$)/i
const NOT_REMOTE =
  /^(?:(?:[\w.-]+\.)?localhost|127\.[\d.]+|0\.0\.0\.0|\[?::1?\]?|\(local(?:db)?\).*|\.|true|false|null|none|memory|\d*)(?:[:,]\d+)?$|^(?:\/|%2f)|[$<{]|\.(?:db|sqlite3?|sock)$/i

/** Loopback, memory, files and placeholders do not count. */
export function isStoreAddress({ name, value }: NamedValue): boolean {
  const host = hostOf(name, value)
  return host !== undefined && !NOT_REMOTE.test(host)
}

function hostOf(name: string, value: string): string | undefined {
  const url = STORE_URL.exec(value)
  if (url !== null) return url[1] ?? url[2] ?? url[3]
  if (CONNECTION_DATABASE.test(value)) return CONNECTION_HOST.exec(value)?.[1]
  const words = name
    .replaceAll(/([a-z])([A-Z])/g, '$1-$2')
    .replaceAll(/[^A-Za-z\d]+/g, '-')
    .toLowerCase()
  if (!STORE_NAME.test(words) || !ADDRESS_NAME.test(words) || /^(?:sqlite|file|unix)\b/.test(value))
    return undefined
  return HOST.exec(value)?.[1]
}
