import assert from 'node:assert/strict'
import { DownloadedBytes } from './downloaded-bytes.ts'

describe('downloaded bytes', () => {
  it('are freed with the last release', () => {
    const downloaded = new DownloadedBytes(Buffer.allocUnsafeSlow(100)).retain()
    downloaded.release()
    assert.equal(downloaded.bytes.length, 100)
    downloaded.release()
    assert.equal(downloaded.bytes.length, 0)
  })
})
