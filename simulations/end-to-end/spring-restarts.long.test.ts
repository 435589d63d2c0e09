// Tests the Java guide's restart inside the wave, on two nodes with a supervised Spring Boot application.

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ChildProgram } from '../kit/child-program.test.kit.ts'
import { startCluster } from '../kit/cluster.test.kit.ts'
import { freePort } from '../kit/free-port.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import {
  blocksOfGuide,
  buildSpringApplication,
  QUICK_JVM,
  testWithSpring,
} from './spring-application.test.kit.ts'

const APPLICATION = `package demo;
import java.nio.file.*;
import org.springframework.web.bind.annotation.*;

@org.springframework.boot.autoconfigure.SpringBootApplication
@RestController
public class App {
  final String database;

  App(org.springframework.jdbc.core.JdbcTemplate jdbc) {
    database = jdbc.queryForObject("select database()", String.class);
  }

  @GetMapping("/") String database() {
    return database;
  }

  public static void main(String[] args) throws Exception {
    org.springframework.boot.SpringApplication.run(App.class, args);
    Files.writeString(Path.of("events"), System.getenv("NODE") + ":up ", StandardOpenOption.APPEND);
  }
}`
const LIBRARIES = [
  'org.springframework.boot:spring-boot-starter-web',
  'org.springframework.boot:spring-boot-starter-jdbc',
  'com.h2database:h2',
]
/** The file `slow` delays one start past the 20 s after which a clean stop vacates a place. */
const SUPERVISOR =
  'while :; do java "$@"; printf "$NODE:$? " >> events; rm slow 2>/dev/null && sleep 23; done'

testWithSpring()('Spring Boot restarts one node at a time, and a bad URL stops at the first', async t => {
  t.timeout(600_000)
  const cluster = await startCluster(t)
  const { home } = cluster
  const [classpath] = await Promise.all([
    buildSpringApplication(join(home, 'java'), APPLICATION, LIBRARIES),
    cluster.up(),
  ])
  const konor = async (line: string) => {
    const result = await cluster.konor(line.split(' '))
    t.is(result.code, 0, result.out + result.err)
    return result
  }
  const takeEvents = (): string => {
    const events = readFileSync(join(home, 'events'), 'utf8')
    writeFileSync(join(home, 'events'), '')
    return events
  }
  const setUrl = (url: string) => `config set /teams/payments spring.datasource.url=jdbc:h2:${url} --wait`
  const manifest = blocksOfGuide('java.md', 'Roll out keys that need a restart', 'yaml')
  writeFileSync(join(home, 'group.yaml'), manifest.replace('bake: 30s', 'bake: 2s'))
  writeFileSync(join(home, 'events'), '')
  await konor(setUrl('mem:one'))
  await konor('apply -f group.yaml --wait')
  const startNode = async (name: string) => {
    await cluster.agent(name, JSON.parse((await konor('token create payments-prod -o json')).out).token)
    const port = await freePort()
    const flags = `demo.App --server.address=127.0.0.1 --server.port=${port} --spring.application.name=billing
      --konorkestra.group=payments-prod --konorkestra.connect-timeout=1m
      --konorkestra.restart=exit --konorkestra.restart-spread=2s`.split(/\s+/)
    const env = { CLASSPATH: classpath, KONOR_SOCKET: join(home, `${name}.sock`), NODE: name }
    const program = new ChildProgram(t, 'sh', ['-c', SUPERVISOR, 'sh', ...QUICK_JVM, ...flags], {
      cwd: home,
      env,
    })
    await program.waitForOutput(/Started App/, { timeoutMs: 180_000 })
    return () =>
      fetch(`http://127.0.0.1:${port}/`)
        .then(response => response.text())
        .catch(() => 'down')
  }
  const nodes = await Promise.all(['n1', 'n2'].map(startNode))
  const served = async () => (await Promise.all(nodes.map(get => get()))).join(' ')
  const untilServed = (text: string) =>
    pollUntil(`the nodes serve ${text}`, async () => (await served()) === text, { timeoutMs: 180_000 })
  const traffic = setInterval(() => void served(), 200)
  t.teardown(() => clearInterval(traffic))
  await untilServed('ONE ONE')

  await konor(
    'config set /teams/payments server.port=1 spring.profiles.active=other logging.level.demo=INFO --wait',
  )
  t.regex(takeEvents(), /^(n\d:up ){2}$/)

  writeFileSync(join(home, 'slow'), '')
  const good = await konor(setUrl('mem:two'))
  t.is(await served(), 'TWO TWO')
  t.regex(takeEvents(), /^(n\d):75 \1:up (n\d):75 \2:up $/)
  t.notRegex(good.out + good.err, /restart required|requests have stopped/)

  const bad = await cluster.konor(setUrl('mem:three;IFEXISTS=TRUE').split(' '))
  t.not(bad.code, 0)
  t.regex(bad.out + bad.err, /billing: Database .* not found/)
  await untilServed('TWO TWO')
  await konor(
    'config set /teams/payments spring.datasource.url=jdbc:h2:mem:two logging.level.demo=WARN --wait',
  )
  t.regex(takeEvents(), /^(n\d):75 (\1:1 )+\1:up $/)

  await konor(`${setUrl('mem:four')} --urgent --message=now`)
  await untilServed('FOUR FOUR')
})
