// Times the list of services for bench/web: takes the number of loads, prints JSON.
import type { Browser, Page } from "playwright-core";
import { Agent } from "./harness/agent";
import { launch } from "./harness/chromium";
import { OUTPUTS, range, registerShop, setHealth } from "./harness/shop";

/** From the navigation's start to the end of the first frame with a row. */
function markFirstRow() {
  const look = () =>
    document.querySelector("[data-row]")
      ? setTimeout(() => performance.mark("row"))
      : requestAnimationFrame(look);
  look();
}

async function firstRowMs(page: Page, url: string): Promise<number> {
  await page.goto("about:blank");
  await page.waitForTimeout(200);
  await page.goto(url);
  return page.evaluate(
    () =>
      new Promise<number>((resolve) => {
        new PerformanceObserver((marks) =>
          resolve(marks.getEntries()[0]?.startTime ?? NaN),
        ).observe({ type: "mark", buffered: true });
      }),
  );
}

async function timeFrames() {
  async function frameAfter(action: () => void) {
    const began = performance.now();
    action();
    await new Promise((done) => requestAnimationFrame(() => setTimeout(done)));
    return performance.now() - began;
  }
  const [scroll, search]: [number[], number[]] = [[], []];
  for (let i = 0; i < 40; i++) scroll.push(await frameAfter(() => scrollBy(0, 200)));
  scrollTo(0, 0);
  const input = document.querySelector("input") as HTMLInputElement;
  for (const letter of "search-queue") {
    input.value += letter;
    search.push(await frameAfter(() => input.dispatchEvent(new Event("input"))));
  }
  return { scroll, search };
}

async function measure(browser: Browser, url: string, loads: number) {
  const page = await browser.newPage();
  const session = await page.context().newCDPSession(page);
  await page.addInitScript(markFirstRow);
  const firstRow: number[] = [];
  while (firstRow.length < loads) {
    await session.send("Network.clearBrowserCache");
    firstRow.push(await firstRowMs(page, url));
  }
  const bytes = await page.evaluate(() =>
    (performance.getEntries() as PerformanceResourceTiming[])
      .filter(({ name }) => name.includes("/ui/"))
      .reduce((sum, file) => sum + file.encodedBodySize, 0),
  );
  const frames = await page.evaluate(timeFrames);
  await page.close();
  return { firstRow, bytes, ...frames };
}

async function main() {
  const agent = new Agent();
  const [browser] = await Promise.all([launch(), agent.start()]);
  try {
    const results = [];
    for (const [from, services] of [
      [0, 300],
      [300, 10_000],
    ] as const) {
      await registerShop(agent, from, services);
      for (const i of range(0, 10))
        await setHealth(agent, i, 0, "critical", OUTPUTS[i % OUTPUTS.length]);
      results.push({
        services,
        ...(await measure(browser, `${agent.url}/ui/`, Number(process.argv[2]))),
      });
    }
    console.log(JSON.stringify(results));
  } finally {
    await Promise.all([browser.close(), agent.remove()]);
  }
}

void main();
