namespace Orleans.Doozer.Providers.Tests.Shapes;

public interface IShapeGrain : IGrainWithStringKey
{
    /// <summary>Stores a generated value, deactivates, and returns the value's description from before the write.</summary>
    Task<string> StoreAsync(string shape, int number);

    Task<(string Description, bool HasWritten)> DescribeAsync();
}

[GenerateSerializer]
public sealed class ShapeState
{
    [Id(0)]
    public string? Shape { get; set; }

    [Id(1)]
    public object? Value { get; set; }
}

public sealed class ShapeGrain : Grain<ShapeState>, IShapeGrain
{
    private bool _hasWritten;

    public async Task<string> StoreAsync(string shape, int number)
    {
        State = new() { Shape = shape, Value = ShapeCatalog.Find(shape).Create(new(number, GrainFactory)) };
        var description = Description.Of(State);
        _hasWritten = true;
        await WriteStateAsync();
        DeactivateOnIdle();
        return description;
    }

    public Task<(string Description, bool HasWritten)> DescribeAsync() => Task.FromResult((Description.Of(State), _hasWritten));
}
