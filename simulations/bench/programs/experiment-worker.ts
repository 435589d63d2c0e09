import { type Experiment, runExperiment } from '../../gossip/experiment.ts'

// Runs gossip simulation experiments serially as it receives them.
process.on('message', (experiment: Experiment) => {
  process.send?.(runExperiment(experiment))
})
