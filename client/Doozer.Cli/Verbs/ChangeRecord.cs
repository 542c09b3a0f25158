using System.Globalization;
using Doozer.Cli.Calls;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Protocol;

namespace Doozer.Cli.Verbs;

/// <summary>One change, as <c>wait</c> and <c>watch</c> print it.</summary>
internal sealed record ChangeRecord(string Path, long Revision, DoozerEventKind Kind, ByteString Body, long TimeMs, string Author)
{
    internal const string Help = """
        In <glob>, ? matches one character of a name, * any number of characters of a
        name, and ** any number of characters including slashes.

        Each change is printed like this:

          <path> <rev> <set|del> <len>
          <body>

        <rev> is the revision of the change, <body> the new value and <len> its length
        in bytes.

          --long  also print the time and author of the change:
                  <path> <rev> <set|del> <len> <time> <author>

        """ + StampText.Help;

    internal static ChangeRecord From(FileChange change) => new(
        change.File.Path, change.File.Rev, (DoozerEventKind)change.Kind, change.File.Value,
        change.File.TimeMs, change.File.Author);

    internal void WriteTo(OutputWriter output, bool isLong)
    {
        string kind = Kind == DoozerEventKind.Set ? "set" : Kind == DoozerEventKind.Delete ? "del" : "";
        string stamp = isLong ? $" {StampText.Time(TimeMs)} {StampText.Author(Author)}" : "";
        output.Write(string.Create(CultureInfo.InvariantCulture, $"{Path} {Revision} {kind} {Body.Length}{stamp}\n"));
        output.Write(Body.Span);
        output.Write("\n");
    }
}
