import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { brotliCompressSync, gzipSync } from "node:zlib";
import { defineConfig, type Plugin } from "vite";

import { manual } from "./manual_plugin.ts";

/** Puts compressed copies beside the files, so that masters need not compress them. */
function compressed(): Plugin {
  let folder = "";
  return {
    name: "compressed",
    apply: "build",
    configResolved(config) {
      folder = config.build.outDir;
    },
    closeBundle() {
      for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
        if (entry.isFile() && /\.(html|js|css|svg)$/.test(entry.name)) {
          const path = join(entry.parentPath, entry.name);
          const content = readFileSync(path);
          writeFileSync(`${path}.br`, brotliCompressSync(content));
          writeFileSync(`${path}.gz`, gzipSync(content, { level: 9 }));
        }
      }
    },
  };
}

export default defineConfig({
  // Relative, so that the pages also work below a path of a balancer.
  base: "./",
  plugins: [manual(), compressed()],
  build: {
    target: "es2022",
    // Everything comes as a file: the content security policy allows nothing inline.
    assetsInlineLimit: 0,
    modulePreload: { polyfill: false },
    rolldownOptions: { input: ["index.html", "login.html"] },
    reportCompressedSize: false,
  },
  server: {
    // The manual and the schema of scenarios lie outside this directory.
    fs: { allow: [".", "../docs", "../book.toml", "../crates/scenario/src/schema.json"] },
    // `npm run dev` beside a master.
    proxy: {
      "^/(api|stats|exceptions|logs|tasks)": { target: process.env.AKRIDA_MASTER ?? "http://127.0.0.1:8089", ws: true },
    },
  },
});
