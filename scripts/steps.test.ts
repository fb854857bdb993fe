import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'

function run(steps: string): { status: number | null; stdout: string } {
  return spawnSync('bash', ['-uc', `source ./steps.sh; ${steps}; finish`], {
    cwd: import.meta.dirname,
    encoding: 'utf8',
  })
}

describe('the step runner of the gate', () => {
  before(function () {
    // It uses GNU coreutils, and the gate itself needs Linux.
    if (process.platform !== 'linux') this.skip()
  })

  for (const [behaviour, steps, status, summary] of [
    [
      'counts tests, and a step without tests as one',
      'step a echo "  7 passing"; step b true',
      0,
      /\n8 passed, 0 failed\n$/,
    ],
    ['continues after a failure', 'step a false; step b true', 1, /\n1 passed, 1 failed\n$/],
    ['counts a failure in the background', 'step a false & wait', 1, /\n0 passed, 1 failed\n$/],
    ['fails a step that selected no test', 'step a echo "  0 passing"', 1, /summary\na .*no test ran/],
    ['fails a step that hangs', 'STEP_TIMEOUT_S=0.05; step a sleep 600', 1, /summary\na .*status 124/],
    ['reports skipped tests', 'step a printf "  1 passing\\n  2 pending\\n"', 0, /summary\na .*2 SKIPPED/],
  ] as const) {
    it(behaviour, () => {
      const result = run(steps)
      assert.match(result.stdout, summary)
      assert.equal(result.status, status)
    })
  }
})
