using Orleans.Doozer.CodecCensus;

// Writes silo/Native/Codecs.rd.xml. With --check it only compares, and exits with 1 if the file is stale.
const string Command = "dotnet run --project tests/Support/CodecCensus -c Release";
if (args is not ([] or ["--check"]))
{
    Console.Error.WriteLine($"usage: {Command} [-- --check]");
    return 2;
}

var root = new DirectoryInfo(AppContext.BaseDirectory);
while (!File.Exists(Path.Combine(root.FullName, "Orleans.Doozer.sln")))
{
    root = root.Parent ?? throw new DirectoryNotFoundException("This tool must run from its build folder in the repository.");
}

var path = Path.Combine(root.FullName, "silo", "Native", "Codecs.rd.xml");
var lines = RuntimeDirectives.Format(new Census().FindTypes()).ToList();
if (args is [])
{
    File.WriteAllText(path, string.Join('\n', lines) + '\n');
    Console.WriteLine($"wrote {lines.Count} lines to {path}");
    return 0;
}

var committed = File.ReadAllLines(path);
if (committed.SequenceEqual(lines))
{
    return 0;
}

lines.Except(committed).ToList().ForEach(line => Console.Error.WriteLine($"+{line}"));
committed.Except(lines).ToList().ForEach(line => Console.Error.WriteLine($"-{line}"));
Console.Error.WriteLine($"{path} is stale: a message, a grain interface or Orleans has changed. Run: {Command}");
return 1;
