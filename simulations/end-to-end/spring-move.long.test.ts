// Runs the recipe of "Moving in". A real Spring Cloud Config Server gives the values before the move.

import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ChildProgram } from '../kit/child-program.test.kit.ts'
import { startCluster } from '../kit/cluster.test.kit.ts'
import { freePort } from '../kit/free-port.test.kit.ts'
import { KONOR_MAIN } from '../kit/spawn-konor.test.kit.ts'
import {
  blocksOfGuide,
  buildSpringApplication,
  QUICK_JVM,
  testWithSpring,
} from './spring-application.test.kit.ts'

const APPLICATION = `package demo;
import java.util.*;
import org.springframework.boot.context.properties.bind.Binder;

public class App {
  record Host(String name, int maxSize) {}
  record Shop(List<String> brokers, List<Host> hosts, TreeMap<String, String> routes, int rateLimit, String timeout,
      String region, String url, String password, String version) {}

  public static void main(String[] args) {
    try (var context = org.springframework.boot.SpringApplication.run(App.class, args)) {
      System.out.println(Binder.get(context.getEnvironment()).bind("shop", Shop.class).get());
    }
  }
}

@org.springframework.boot.autoconfigure.EnableAutoConfiguration
@org.springframework.cloud.config.server.EnableConfigServer
class Server {
  public static void main(String[] args) {
    org.springframework.boot.SpringApplication.run(Server.class, args);
  }
}`

const repositoryWith = (cipher: string) => ({
  'application.properties': `shop.brokers[0]=dev-1\nshop.brokers[1]=dev-2\nshop.timeout=1s\nshop.version=1.10
shop.routes[/api/**]=open\nshop.routes[/admin]=closed\n`,
  'application-prod.properties': `shop.brokers[0]=prod\nshop.region=eu\nshop.hosts[0].name=p\nshop.hosts[0].max_size=9\n`,
  'shop.yml': `shop: { rate_limit: 7, timeout: 2s, url: "db.\${shop.region}", hosts: [{ name: a }, { name: b }] }
---
spring.config.activate.on-profile: prod
shop: { timeout: 3s, region: us, password: "{cipher}${cipher}", routes: { "[/api/**]": token } }
---
spring.config.activate.on-profile: test
shop.rate_limit: 1
`,
})

testWithSpring('curl', 'jq')('an application reads the same values before and after the move', async t => {
  t.timeout(600_000)
  const cluster = await startCluster(t)
  const { home } = cluster
  const libraries = ['org.springframework.cloud:spring-cloud-config-server:4.3.0']
  const [classpath] = await Promise.all([
    buildSpringApplication(join(home, 'java'), APPLICATION, libraries),
    cluster.up(),
  ])
  const java = async (line: string, awaited: RegExp): Promise<string> => {
    const options = { cwd: home, env: { CLASSPATH: classpath, KONOR_SOCKET: join(home, 'n1.sock') } }
    const program = new ChildProgram(t, 'java', [...QUICK_JVM, ...line.split(/\s+/)], options)
    return (await program.waitForOutput(awaited, { timeoutMs: 180_000 }))[0]
  }
  const [repository, port] = [join(home, 'repository'), await freePort()]
  const server = `http://127.0.0.1:${port}`
  mkdirSync(repository)
  await java(
    `demo.Server --server.address=127.0.0.1 --server.port=${port} --encrypt.key=test
      --spring.profiles.active=native --spring.cloud.config.server.native.search-locations=file:${repository}/`,
    /Started Server/,
  )
  const cipher = await (await fetch(`${server}/encrypt`, { method: 'POST', body: 'open sesame' })).text()
  for (const [name, text] of Object.entries(repositoryWith(cipher)))
    writeFileSync(join(repository, name), text)
  const shop =
    'demo.App --spring.main.web-application-type=none --spring.application.name=shop --spring.profiles.active=prod'
  const before = await java(
    `${shop} --spring.cloud.config.enabled=true --spring.config.import=configserver:${server}`,
    /^Shop\[.*\n/m,
  )
  t.regex(before, /brokers=\[prod\].*rateLimit=7, timeout=3s.*password=open sesame/)

  writeFileSync(join(repository, 'group.yaml'), blocksOfGuide('moving-in.md', 'Spring Cloud Config', 'yaml'))
  const script = `konor() { "${process.execPath}" "${KONOR_MAIN}" "$@"; }
    ${blocksOfGuide('moving-in.md', 'Spring Cloud Config', 'sh')}
    konor apply -f group.yaml --wait`
  const env = { HOME: home, KONOR_URL: cluster.url, KONOR_API_KEY: cluster.key(), CONFIG_SERVER: server }
  const recipe = new ChildProgram(t, 'sh', ['-ec', script], { cwd: repository, env })
  t.is((await recipe.exited).code, 0, recipe.describe())
  const { out } = await cluster.konor('token create shop-prod -o json'.split(' '))
  await cluster.agent('n1', JSON.parse(out).token)
  const moved =
    '--spring.cloud.config.enabled=false --konorkestra.group=shop-prod --konorkestra.connect-timeout=1m'
  t.is(await java(`${shop} ${moved}`, /^Shop\[.*\n/m), before)
})
