using System.CommandLine;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>
/// The options of a drill's command. A row is evaluated twice: first each call declares its option and returns the default, and
/// after the parsing it returns the value.
/// </summary>
internal sealed class DrillOptions(List<Symbol> declared, ParseResult? parsed = null)
{
    public int Rounds() => Number("--rounds", "How many faults.", 20);

    public int Nodes(int otherwise) => Number("--nodes", "How many storage nodes; all vote.", otherwise);

    public TimeSpan Minutes(int otherwise) => TimeSpan.FromMinutes(Number("--minutes", "How long.", otherwise));

    public int Number(string name, string description, int otherwise)
    {
        var option = new Option<int>(name) { Description = description, DefaultValueFactory = _ => otherwise };
        option.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<int>() < 1)
            {
                result.AddError($"{name} must be at least 1");
            }
        });
        return Read(option, otherwise);
    }

    public int Argument(string name, string description, int otherwise)
    {
        if (parsed is null)
        {
            declared.Add(new Argument<int>(name) { Description = description, DefaultValueFactory = _ => otherwise });
        }

        return parsed?.GetValue<int>(name) ?? otherwise;
    }

    /// <summary>Reads an option whose default is null, false or the first value of an enumeration.</summary>
    public T? Value<T>(string name, string description) => Read(new Option<T?>(name) { Description = description }, default);

    public string? File(string name, string description) =>
        Value<string>(name, description) is { } file ? Path.GetFullPath(file) : null;

    public string RequiredFile(string name, string description) =>
        Path.GetFullPath(Read(new Option<string>(name) { Description = description, Required = true }, "."));

    /// <summary>Reads a list. A list of names accepts only those of its default.</summary>
    public T[] List<T>(string name, string description, T[] otherwise)
    {
        var option = new Option<T[]>(name)
        {
            Description = description,
            AllowMultipleArgumentsPerToken = true,
            DefaultValueFactory = _ => otherwise,
        };
        return Read(otherwise is string[] names ? option.AcceptOnlyFromAmong(names) : option, otherwise);
    }

    /// <summary>Returns the faults that <c>--only</c> names, or all.</summary>
    public Fault[] Only(Fault[] faults) => Array.ConvertAll(
        List("--only", "Which faults.", Array.ConvertAll(faults, fault => fault.Name)),
        name => faults.Single(fault => fault.Name == name));

    private T Read<T>(Option<T> option, T otherwise)
    {
        if (parsed is not null)
        {
            return parsed.GetValue(declared.OfType<Option<T>>().Single(each => each.Name == option.Name))!;
        }

        declared.Add(option);
        return otherwise;
    }
}
