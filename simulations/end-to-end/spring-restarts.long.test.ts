// Tests the Java guide's rollout with restarts, on two nodes with a real Spring Boot application.

import { execFile } from 'node:child_process'
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { promisify } from 'node:util'
import test from 'ava'
import { startCluster } from '../kit/cluster.test.kit.ts'
import { freePort } from '../kit/free-port.test.kit.ts'
import { pollUntil } from '../kit/poll-until.test.kit.ts'
import { spawnKonor } from '../kit/spawn-konor.test.kit.ts'
import { findProgram } from '../kit/system-program.test.kit.ts'
import { testWithout } from '../kit/test-with.test.kit.ts'

const missing = ['mvn', 'javac'].filter(program => findProgram(program) === undefined)
const declare = missing.length === 0 ? test : testWithout(`The Spring test needs ${missing.join(', ')}.`)
const QUICK_JVM = '-XX:TieredStopAtLevel=1'

const APPLICATION = `package demo;
import java.nio.file.*;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.web.bind.annotation.*;

@org.springframework.boot.autoconfigure.SpringBootApplication
@RestController
public class Billing {
  @Value("\${server.tomcat.threads.max}") int threads;
  @Value("\${region}") String region;

  @GetMapping("/") String values() {
    return threads + " " + region + " " + org.slf4j.LoggerFactory.getLogger("demo").isDebugEnabled();
  }

  public static void main(String[] args) throws Exception {
    Files.writeString(Path.of("../events"), "start ", StandardOpenOption.APPEND);
    org.springframework.boot.SpringApplication.run(Billing.class, args);
    Files.writeString(Path.of("../events"), "ready ", StandardOpenOption.APPEND);
  }
}`

/** Compiles the starter and the application in the folder, and returns the class path. */
async function build(folder: string): Promise<string> {
  cpSync('agent/java', folder, { recursive: true, filter: path => basename(path) !== 'target' })
  const options = { cwd: folder, env: { ...process.env, MAVEN_OPTS: QUICK_JVM } }
  const maven = '-B -q -pl spring-boot -am -Dmdep.outputFile=libraries compile dependency:build-classpath'
  await promisify(execFile)('mvn', maven.split(' '), options)
  // The starter compiles against one module of Spring Boot 4, which an application on version 3 lacks.
  const libraries = readFileSync(join(folder, 'spring-boot/libraries'), 'utf8')
    .split(':')
    .filter(jar => !jar.includes('spring-boot-health'))
  const own = ['app', 'core/target/classes', 'spring-boot/target/classes'].map(part => join(folder, part))
  const classpath = [...own, ...libraries].join(':')
  writeFileSync(join(folder, 'Billing.java'), APPLICATION)
  await promisify(execFile)('javac', ['-cp', classpath, '-d', 'app', 'Billing.java'], options)
  return classpath
}

function manifestOfGuide(): string {
  const guide = readFileSync('docs/guides/develop/java.md', 'utf8')
  const manifest = /### Roll out keys that need a restart.*?```yaml\n(.*?)```/s.exec(guide)?.[1] ?? ''
  return manifest.replace('bake: 30s', 'bake: 1s')
}

declare('Spring Boot restarts one node at a time, and a bad value stops at the first node', async t => {
  t.timeout(600_000)
  const cluster = await startCluster(t)
  const [classpath] = await Promise.all([build(join(cluster.home, 'java')), cluster.up()])
  const konor = async (line: string, code = 0) => {
    const result = await cluster.konor(line.split(' '))
    t.is(result.code, code, result.out + result.err)
    return result
  }
  const events = join(cluster.home, 'events')
  writeFileSync(events, '')
  writeFileSync(join(cluster.home, 'startup.yaml'), manifestOfGuide())
  await konor('apply -f payments.yaml -f startup.yaml --wait')
  await konor('config set /teams/payments logging.level.demo=DEBUG logging.file.name=app.log --wait')
  const token = async (group: string) =>
    (JSON.parse((await konor(`token create ${group} -o json`)).out) as { token: string }).token
  const startNode = async (name: string) => {
    await cluster.agent(name, await token('payments'), ['--token', await token('payments-startup')])
    const [cwd, port] = [join(cluster.home, `${name}-app`), await freePort()]
    const url = `http://127.0.0.1:${port}/`
    mkdirSync(cwd)
    const line = `run --group payments-startup --file startup.properties --health ${url} --
      java ${QUICK_JVM} demo.Billing --spring.config.import=file:startup.properties
      --server.address=127.0.0.1 --server.port=${port}
      --spring.application.name=billing --konorkestra.group=payments --konorkestra.connect-timeout=1m`
    const env = { CLASSPATH: classpath, KONOR_SOCKET: join(cluster.home, `${name}.sock`) }
    spawnKonor(t, line.split(/\s+/), { cwd, env })
    return { url, log: () => readFileSync(join(cwd, 'app.log'), 'utf8') }
  }
  const nodes = await Promise.all(['n1', 'n2'].map(startNode))
  const allServe = async (text: string) => {
    for (const { url } of nodes)
      await pollUntil(`${url} serves ${text}`, async () => (await (await fetch(url)).text()) === text, {
        timeoutMs: 120_000,
      })
  }
  await allServe('100 eu true')

  const { out, err } = await konor('config set /teams/payments region=us logging.level.demo=INFO --wait')
  t.regex(out + err, /restart.*region|region.*restart/i)
  await allServe('100 eu false')

  writeFileSync(events, '')
  await konor('config set /teams/payments-startup server.tomcat.threads.max=50 --wait')
  await allServe('50 us false')
  t.is(readFileSync(events, 'utf8'), 'start ready start ready ')

  const bad = 'config set /teams/payments-startup server.tomcat.threads.max=many --wait'
  t.not((await cluster.konor(bad.split(' '))).code, 0)
  await allServe('50 us false')
  t.is(nodes.filter(node => node.log().match(/Starting Billing/g)?.length === 2).length, 1)
  await konor('config set /teams/payments logging.level.demo=DEBUG --wait')
  await allServe('50 us true')
})
