// Lets test processes share compiled code, because compilation takes a quarter of their load time. The programs that
// tests start do not inherit the cache.
import { enableCompileCache } from 'node:module'

enableCompileCache('node_modules/.cache/test-code')
