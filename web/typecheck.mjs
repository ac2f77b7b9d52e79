// Runs the TypeScript compiler on the files that tsconfig.json includes. Plain tsc would also
// report on the excluded, untyped files that they import.
import ts from "typescript";

const { config } = ts.readConfigFile("tsconfig.json", ts.sys.readFile);
const { fileNames, options, errors } = ts.parseJsonConfigFileContent(config, ts.sys, ".");
const program = ts.createProgram(fileNames, options);
const found = [...errors, ...fileNames.flatMap((name) => ts.getPreEmitDiagnostics(program, program.getSourceFile(name)))];
process.stderr.write(ts.formatDiagnostics(found, ts.createCompilerHost(options)));
process.exitCode = found.length > 0 ? 1 : 0;
