/** Client programs that run until their standard input ends. */
import type { LongProcess } from '../../common/testing/process.ts'

export class Programs {
  readonly running = new Map<string, LongProcess>()

  /** A sentence about a program that has ended although nobody told it to. */
  findDead(): string | undefined {
    for (const [name, process] of this.running) {
      if (process.exited !== undefined)
        return `${name} has ended: ${JSON.stringify(process.exited)}\n${process.recentErrors()}`
    }
    return undefined
  }

  /** Lets them deliver what they have. Throws unless all end well and in time. */
  async finish(timeoutMs: number): Promise<void> {
    const running = [...this.running]
    this.running.clear()
    await Promise.all(
      running.map(async ([name, process]) => {
        process.closeInput()
        const timer = setTimeout(() => process.signal('SIGKILL'), timeoutMs)
        const exit = await process.exit
        clearTimeout(timer)
        if (exit.code === 0) return
        const how = exit.signal === 'SIGKILL' ? `was stuck for ${timeoutMs} ms` : `ended with ${JSON.stringify(exit)}`
        throw new Error(`${name} ${how}\n${process.recentErrors()}`)
      }),
    )
  }

  killAll(): void {
    for (const process of this.running.values()) process.signal('SIGKILL')
    this.running.clear()
  }
}
