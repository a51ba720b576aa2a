// Drives a headless Chromium for dashboard_test.py: node browser.js <chromium>. It reads one JSON array with an action
// and its arguments from each line of its input, and answers each with one line of JSON.
const readline = require('readline');
const axe = require('axe-core');
const {chromium} = require('playwright-core');

async function main() {
  // Every name resolves to loopback, which keeps the browser off the network and stands in for DNS rebinding.
  const browser = await chromium.launch({executablePath: process.argv[2], args: ['--host-resolver-rules=MAP * 127.0.0.1']});
  let page;
  let errors = [];
  const actions = {
    async open(url, options, status) {
      await page?.context().close();
      page = await (await browser.newContext(options)).newPage();
      errors = [];
      page.on('pageerror', error => errors.push(error.message));
      page.on('console', message => message.type() === 'error' && errors.push(message.text()));
      if (status) await page.route('**/status.json', route => route.fulfill({json: status}));
      return (await page.goto(url)).status();
    },
    evaluate: expression => page.evaluate(expression),
    errors: () => errors,
    async appearance(colorScheme, width) {
      await page.emulateMedia({colorScheme});
      await page.setViewportSize({width, height: 800});
    },
    async violations() {
      await page.evaluate(axe.source);
      return page.evaluate('axe.run().then(({violations}) => violations.map(({id, nodes}) => `${id}: ${nodes[0].html}`))');
    },
    async screenshot(path) { await page.screenshot({path, fullPage: true}); },
  };
  for await (const line of readline.createInterface({input: process.stdin})) {
    const [action, ...words] = JSON.parse(line);
    const answer = await Promise.resolve(actions[action](...words)).then(value => ({value: value ?? null}), error => ({error: error.message}));
    console.log(JSON.stringify(answer));
  }
  await browser.close();
}

main();
