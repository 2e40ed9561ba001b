/** Configures the tests of the installed npm package, which don't need the built site. */
import { defineConfig } from '@playwright/test';
import { args, executablePath } from '../e2e/browser';

export default defineConfig({
  testMatch: '*.spec.ts',
  forbidOnly: true,
  timeout: 180_000,
  expect: { timeout: 60_000 },
  use: { launchOptions: { executablePath, args } },
});
