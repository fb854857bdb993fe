/** Measures balancing. The method is described in e2e/bench/method.md. */
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { rootFolder } from '../../lib/paths.ts'
import { describeHardware } from '../machine.ts'
import { oneOf } from '../options.ts'
import { replaceBlock, RESULTS_PAGE } from '../output/publish.ts'
import { latency } from './latency.ts'
import { noise } from './noise.ts'
import { planning } from './planning.ts'
import { skew } from './skew.ts'

const PARTS = { skew, noise, latency, planning }
const NAMES = Object.keys(PARTS) as (keyof typeof PARTS)[]
const PAGE = join(rootFolder, RESULTS_PAGE)
const USAGE = `usage: node e2e/bench/balance/main.ts [OPTION...]
  --only PART,...  some of ${NAMES.join()}
  --docs           also write the figures into ${RESULTS_PAGE}`

function parseOptions(): { readonly names: typeof NAMES; readonly docs: boolean } {
  try {
    const { values } = parseArgs({ options: { only: { type: 'string' }, docs: { type: 'boolean', default: false } } })
    return { names: oneOf('--only', values.only ?? NAMES.join(), NAMES), docs: values.docs }
  } catch (error) {
    console.error(`${(error as Error).message}\n${USAGE}`)
    process.exit(2)
  }
}

const { names, docs } = parseOptions()
for (const name of names) {
  const isTimed = name === 'latency' || name === 'planning'
  const text = `${await PARTS[name]()}${isTimed ? `\n\nOne run on ${describeHardware()}.` : ''}`
  console.log(`\n${text}\n`)
  if (docs) await replaceBlock(PAGE, `balance-${name}`, text)
}
