// Builds the pages from src into dist, which is committed and embedded by
// pages.go.
//
//	node build.mjs          writes dist
//	node build.mjs --check  exits 1 if dist is not what src makes
import { build } from "esbuild";
import { createHash } from "node:crypto";
import { mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

const here = dirname(fileURLToPath(import.meta.url));
const dist = join(here, "dist");
const bundled = ["leaflet", "preact", "htm", "topojson-client", "world-atlas",
  "protomaps-leaflet", "pmtiles", "@protomaps/basemaps", "@mapbox/point-geometry", "@mapbox/vector-tile", "color2k", "fflate", "pbf", "potpack", "quickselect", "rbush"];

// The outlines of countries without their names: the page shows shapes only.
const outlines = {
  name: "outlines",
  setup(b) {
    b.onResolve({ filter: /^outlines$/ }, () => ({ path: "outlines.json", namespace: "outlines" }));
    b.onLoad({ filter: /.*/, namespace: "outlines" }, () => {
      const atlas = JSON.parse(readFileSync(join(here, "node_modules/world-atlas/countries-50m.json"), "utf8"));
      const geometries = atlas.objects.countries.geometries.map(({ type, arcs }) => ({ type, arcs }));
      atlas.objects = { countries: { type: "GeometryCollection", geometries } };
      return { contents: JSON.stringify(atlas), loader: "file" };
    });
  },
};

// Streets of one country, for kith dev, which lets people walk on them.
const streets = {
  name: "streets",
  setup(b) {
    b.onResolve({ filter: /^streets$/ }, () => ({ path: "streets.json", namespace: "streets" })); // a path of this machine would change the names in dist
    b.onLoad({ filter: /.*/, namespace: "streets" }, () => ({ contents: readFileSync(join(here, "../internal/sim/liechtenstein.json")), loader: "file" }));
  },
};

const hashed = (name, text) => {
  const dot = name.lastIndexOf(".");
  const sum = createHash("sha256").update(text).digest("hex").slice(0, 8).toUpperCase();
  return `${name.slice(0, dot)}-${sum}${name.slice(dot)}`;
};

const licences = () =>
  bundled
    .map((name) => {
      const dir = join(here, "node_modules", name);
      const file = readdirSync(dir).find((f) => /^licen[cs]e/i.test(f));
      const { version, license } = JSON.parse(readFileSync(join(dir, "package.json"), "utf8"));
      if (!file && /pmtiles|protomaps/.test(name)) return `${name} ${version}\n\n© Protomaps LLC and contributors, under the licence ${license}, whose text is given for protomaps-leaflet\n`;
      return `${name} ${version}\n\n${readFileSync(join(dir, file), "utf8").trim()}\n`;
    })
    .concat("The streets of Liechtenstein\n\n© OpenStreetMap contributors, under the Open Database License 1.0 (openstreetmap.org/copyright)\n")
    .join(`\n${"-".repeat(72)}\n\n`);

// make returns every file of dist: path → bytes.
async function make() {
  const result = await build({
    absWorkingDir: here,
    entryPoints: { map: "src/main.js" },
    bundle: true,
    minify: true,
    write: false,
    format: "esm",
    target: ["es2022"],
    outdir: "dist/assets",
    entryNames: "[name]-[hash]",
    assetNames: "[name]-[hash]",
    publicPath: "./assets",
    legalComments: "none",
    loader: { ".png": "empty" },
    plugins: [outlines, streets],
    logLevel: "warning",
  });
  const files = new Map();
  const names = {};
  for (const out of result.outputFiles) {
    const name = out.path.slice(out.path.lastIndexOf("/") + 1);
    files.set(`assets/${name}`, Buffer.from(out.contents));
    names[name.slice(name.lastIndexOf(".") + 1)] ??= name;
    if (/^map-.*\.(js|css)$/.test(name)) names[name.slice(name.lastIndexOf(".") + 1)] = name;
  }
  const source = (name) => readFileSync(join(here, "src", name));
  const add = (key, name, content) => {
    names[key] = hashed(name, content);
    files.set(`assets/${names[key]}`, Buffer.from(content));
  };
  const linked = (name, root, text = source(name)) =>
    String(text).replace(/\{\{asset (\w+)\}\}/g, (_, key) => {
      if (!names[key]) throw new Error(`${name} asks for an asset ${key}, and there is none`);
      return `${root}/assets/${names[key]}`;
    });
  // esbuild can drop the unused map adapters of pmtiles from its source, but not from its compiled module.
  // package.json overrides the older pmtiles that protomaps-leaflet asks for; it only calls getZxy.
  const alias = { pmtiles: "./node_modules/pmtiles/src/index.ts" };
  const basemap = await build({ absWorkingDir: here, entryPoints: ["src/basemap.js"], alias, bundle: true, minify: true, write: false, format: "esm", target: ["es2022"], legalComments: "none", logLevel: "warning" });
  add("basemap", "basemap.js", basemap.outputFiles[0].contents);
  add("icon", "icon.svg", source("icon.svg"));
  add("licences", "licences.txt", licences());
  add("launcher", "icon.png", source("icon-192.png"));
  add("splash", "icon.png", source("icon-512.png"));
  add("manifest", "app.webmanifest", linked("app.webmanifest", ".."));
  files.set("index.html", Buffer.from(linked("index.html", ".")));
  // Browsers identify a service worker by its URL, so its name has no hash.
  const worker = await build({ absWorkingDir: here, entryPoints: ["src/sw.js"], bundle: true, minify: true, write: false, target: ["es2022"], logLevel: "warning" });
  files.set("sw.js", Buffer.from(linked("sw.js", ".", worker.outputFiles[0].text)));
  return files;
}

function committed() {
  const files = new Map();
  for (const entry of readdirSync(dist, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue;
    const path = join(entry.parentPath, entry.name);
    files.set(path.slice(dist.length + 1), readFileSync(path));
  }
  return files;
}

const made = await make();
if (process.argv.includes("--check")) {
  const kept = committed();
  const wrong = [...new Set([...made.keys(), ...kept.keys()])].filter((f) => !(made.get(f) && kept.get(f)?.equals(made.get(f))));
  if (wrong.length) {
    console.error(`dist is not what src makes; run npm run build in web. Differs: ${wrong.sort().join(", ")}`);
    process.exit(1);
  }
} else {
  rmSync(dist, { recursive: true, force: true });
  for (const [name, bytes] of made) {
    mkdirSync(dirname(join(dist, name)), { recursive: true });
    writeFileSync(join(dist, name), bytes);
    console.log(`${String(bytes.length).padStart(8)}  ${name}`);
  }
}
