using System.Globalization;
using Doozer.Cli.Calls;
using Orleans.Doozer;

namespace Doozer.Cli.Verbs;

/// <summary>The format in which <c>wait</c> and <c>watch</c> print a change.</summary>
internal static class ChangeRecord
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

    internal static void Write(OutputWriter output, DoozerEvent change, bool isLong)
    {
        string kind = change.Kind switch
        {
            DoozerEventKind.Set => "set",
            DoozerEventKind.Delete => "del",
            _ => "",
        };
        string stamp = isLong ? $" {StampText.Time(change.TimeMs)} {StampText.Author(change.Author)}" : "";
        output.Write(string.Create(
            CultureInfo.InvariantCulture, $"{change.Path} {change.Revision.Value} {kind} {change.Value.Length}{stamp}\n"));
        output.Write(change.Value.Span);
        output.Write("\n");
    }
}
