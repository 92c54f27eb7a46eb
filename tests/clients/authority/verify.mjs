// See run.
import process from 'node:process';
import {Keys, SIGNATURE_HEADER} from '../../../governance/clients/javascript/writ-sign.mjs';

const [url, signature, ...files] = process.argv.slice(2);
for (const file of files) {
  try {
    const keys = new Keys(url, {timeout: 60_000, caFile: file === '-' ? undefined : file});
    const {kid} = await keys.verify({topic: 'shop.orders', value: 'v', headers: {[SIGNATURE_HEADER]: signature}});
    process.stdout.write(`${kid}\n`);
  } catch {
    process.stdout.write('failed\n');
  }
}
