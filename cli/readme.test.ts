import { assertReadmeCommands } from './shared/testing/readme.ts'
import { suiteCluster } from './shared/testing/suite-cluster.ts'

describe('the README', () => {
  const cluster = suiteCluster()

  it('creates a topic, and reads the record that it produced', async () => {
    // Skips only the hook that installs the dependencies, which other tests are using.
    const env = { npm_config_ignore_scripts: 'true', npm_config_update_notifier: 'false' }
    await assertReadmeCommands(cluster().addresses.bootstrapServers.join(), { env })
  })
})
