/**
 * Configures the browser tests, screenshots and benchmarks in `e2e`, which all use the built site.
 */
import { defineConfig } from '@playwright/test';
import { ADDRESS, args, BASE, executablePath, PORT, storageWith } from './e2e/browser';

export default defineConfig({
  testDir: 'e2e',
  fullyParallel: true,
  // There are more workers than two cores, because many tests only wait while a run plays.
  workers: 3,
  forbidOnly: true,
  timeout: 180_000,
  // A busy machine of two cores needs longer than a person would wait.
  expect: { timeout: 20_000 },
  reporter: [['./e2e/slowest.ts'], ['list']],
  use: {
    baseURL: ADDRESS,
    viewport: { width: 1280, height: 800 },
    launchOptions: { executablePath, args },
    // The preview server would compress each file anew for each test.
    extraHTTPHeaders: { 'Accept-Encoding': 'identity' },
    // Only the tests of offline use allow the service worker.
    serviceWorkers: 'block',
    storageState: storageWith({}),
    permissions: ['clipboard-read', 'clipboard-write'],
  },
  webServer: {
    command: `npx vite preview --port ${PORT} --strictPort --base ${BASE}`,
    url: ADDRESS,
  },
  projects: [
    { name: 'e2e', testMatch: '*.spec.ts' },
    { name: 'shots', testMatch: 'shots.ts' },
    { name: 'bench', testMatch: 'bench.ts' },
  ],
});
