using System.Globalization;

namespace Orleans.Doozer.Operations.Search;

/// <summary>A grain's ID that an operator has entered, in the CLI, in the web UI or for a backup.</summary>
/// <param name="Type">The grain type.</param>
/// <param name="Key">The key, or the part of it before a plus sign.</param>
/// <param name="Extension">The rest of the key, which is the extension of a compound key.</param>
internal sealed record GrainQuery(string Type, string Key, string Extension)
{
    public string Id => $"{Type}/{Key}{Extension}";

    /// <summary>Gets the globs of the grain's states and reminders. A GUID key may have any of its usual formats.</summary>
    public IReadOnlyList<string> Globs
    {
        get
        {
            List<string> ids = [Id];
            if (Guid.TryParse(Key, out var guid))
            {
                ids.Add($"{Type}/{guid:N}{Extension}");
            }

            return [.. ids.Select(OrleansFiles.StateGlob).Union(ids.Select(OrleansFiles.ReminderGlob))];
        }
    }

    /// <summary>
    /// Gets the grain that is meant if the key is an integer in decimal or in lowercase, or null. It may only be suggested,
    /// because the key as it is written also identifies a grain.
    /// </summary>
    public GrainQuery? AsInteger
    {
        get
        {
            if (!long.TryParse(Key, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number)
                && !long.TryParse(Key, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out number))
            {
                return null;
            }

            string hexadecimal = number.ToString("X", CultureInfo.InvariantCulture);
            return hexadecimal == Key ? null : this with { Key = hexadecimal };
        }
    }

    /// <summary>Gets the warning for the case that <see cref="AsInteger"/> has files.</summary>
    public string IntegerWarning => $"IDs are uppercase hexadecimal; the grain with the integer key {Key} is {AsInteger?.Id}";

    /// <summary>Parses <c>TYPE/KEY</c>. Returns null for other text, such as a path.</summary>
    public static GrainQuery? Parse(string text)
    {
        if (text.Split('/', 2) is not [{ Length: > 0 } type, var rest])
        {
            return null;
        }

        string key = rest.Split('+')[0];
        return new(type, key, rest[key.Length..]);
    }
}
