import assert from 'node:assert/strict'
import { failureText } from './web-client.ts'

describe('a failed call of the HTTP API', () => {
  it('says how to reach a secured cluster', () => {
    assert.match(failureText('https://b:8443', 'UNABLE_TO_VERIFY_LEAF_SIGNATURE'), /not trusted.*NODE_EXTRA_CA_CERTS/)
    assert.match(failureText('http://b:8443', 'UND_ERR_SOCKET'), /pass --http https:\/\/b:8443$/)
    assert.match(failureText('https://b:8443', 'UND_ERR_SOCKET'), /^nothing answers/)
  })

  it('does not blame the address for a slow answer', () => {
    assert.match(failureText('https://b:8443', 'TimeoutError'), /not answered in 10 s.*may still take effect$/)
  })
})
