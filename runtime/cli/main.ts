#!/usr/bin/env node
import { createKonor } from '../../simulations/commands/konor.ts'
import { runProgram } from './run-program.ts'

await runProgram(createKonor())
